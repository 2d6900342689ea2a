"""Jinja filters for the seals that a majority of the replicas exceeds. malachi finds them; these filters track them.

An `exceeded` argument maps each such segment to its `cause`, `replicas`, `end_offset` and `state`:

- confirmed: the operator trusts the seal, so the segment is settled
- unconfirmed: no host may change the segment
- unplanned: the operator trusts the seal, but the plan cannot settle the segment
"""

from shlex import quote

FINDINGS = {
    "records": "A majority of the replicas of %s has records beyond the seal, which may have been acknowledged.",
    "unreadable": "An unreadable copy could complete a majority with records beyond the seal of %s. Fix the read error.",
    "unmounted": "An empty log directory could hide a majority with records beyond the seal of %s. Mount its volume.",
    "sizes_only": "Copies of %s changed during the run, and a majority may have records beyond the seal. Run the playbook again.",
}


def undecided_by_size(plan):
    """The sealed size of each segment for which only the records can show whether a majority exceeds the seal."""
    undecided = {one["segment"] for one in plan.get("undecided_seals", []) if one["cause"] == "sizes_only"}
    return {one["segment"]: one["recorded_bytes"] for one in plan["overruns"] if one["segment"] in undecided}


def causes_in(result):
    """The cause for each segment whose seal is exceeded or undecided."""
    causes = dict.fromkeys(result.get("exceeded_seals", []), "records")
    causes.update({one["segment"]: one["cause"] for one in result.get("undecided_seals", [])})
    return causes


def exceeded_seals(plan, widest_plan, trusted):
    """The `exceeded` map of a plan. `widest_plan` also covers the segments with a replica that was not read."""
    planned = {one["segment"] for one in plan["actions"] + plan.get("stray_actions", [])}
    replicas = {one["segment"]: one["replica_set"] for one in widest_plan["seals"]}
    # Healing can make a stray a replica again, so its node must wait too.
    for stray in widest_plan.get("stray_actions", []):
        replicas[stray["segment"]] = replicas[stray["segment"]] + [stray["replica"]]
    ends = {one["segment"]: one["end_offset"] for one in widest_plan["overruns"]}
    return {
        segment: {
            "cause": cause,
            # The plan has no replica set for a segment that it refuses.
            "replicas": replicas.get(segment, widest_plan["nodes"]),
            "end_offset": ends[segment],
            "state": "unconfirmed" if segment not in trusted else "confirmed" if segment in planned else "unplanned",
        }
        for segment, cause in causes_in(widest_plan).items()
    }


def diagnosed_seals(diagnosis, comparison, trusted):
    """The `exceeded` map of a diagnosis, for the segments in which the comparison has findings."""
    causes = causes_in(diagnosis)
    return {
        one["segment"]: {
            "cause": causes[one["segment"]],
            "replicas": list(one["copies"]),
            "end_offset": one["control"]["start_offset"] + one["control"]["length"],
            "state": "confirmed" if one["segment"] in trusted else "unconfirmed",
        }
        for one in comparison["segments"]
        if one["segment"] in causes
    }


def overruns_to_repair(comparison, node):
    """The other replicas of each segment in which the node's copy is damaged and has records beyond the seal.

    Omits a segment with a replica that was not compared, because that replica could complete a majority.
    """
    peers = {}
    for one in comparison.get("segments", []):
        control, copy = one["control"] or {}, one["copies"].get(node)
        if control.get("state") != "sealed" or not copy or one["not_supplied"]:
            continue
        ends = [copy["next_offset"] or 0] + [run["last"] + 1 for run in copy.get("behind_damage", [])]
        is_intact = copy["status"] == "ok" and not copy["gaps"] and copy["first_offset"] == control["start_offset"]
        if max(ends) > control["start_offset"] + control["length"] and not is_intact:
            peers[one["segment"]] = [other for other in one["copies"] if other != node]
    return peers


def withheld(exceeded, node=None):
    """Names of the segments that must not be changed; with `node`, only those of which it is a replica."""
    return [
        segment
        for segment, seal in sorted(exceeded.items())
        if seal["state"] != "confirmed" and (node is None or node in seal["replicas"])
    ]


def seal_refusal(exceeded):
    """Explains why segments were withheld, with the safe step first and the override last. Empty if none was."""
    segments = withheld(exceeded)
    if not segments:
        return ""
    sentences = []
    for cause, text in FINDINGS.items():
        names = [segment for segment in segments if exceeded[segment]["cause"] == cause]
        if names:
            sentences.append(text % ", ".join(names))
    sentences.append(
        "These segments were not changed. The server truncates the records without a backup once all replicas run,"
        " so start no stopped replica, and back up the segment directories now. Then check that the metadata is current."
    )
    unplanned = [segment for segment in segments if exceeded[segment]["state"] == "unplanned"]
    if unplanned:
        sentences.append(
            "malachi_trust_metadata cannot settle %s until the host of every replica responds and the metadata is certain."
            % ", ".join(unplanned)
        )
    if len(unplanned) < len(segments):
        # The list replaces the variable, so it repeats the confirmed segments. YAML needs no quotes inside it.
        variables = "{malachi_trust_metadata: [%s]}" % ", ".join(sorted(exceeded))
        sentences.append(
            "DATA LOSS: to confirm the seals and remove the records, run the playbook again with -e "
            + quote(variables)
        )
    return " ".join(sentences)


def seal_backups(exceeded, settlement, repair):
    """The quarantine entries that a host's settle and repair have made for the exceeded segments."""
    settled = [(one["segment"], one) for one in settlement["results"] if one["dropped_records"]]
    repaired = [(one["segment"], copy) for one in repair.get("segments", []) for copy in one["copies"]]
    return [
        {"segment": segment, "node": copy["replica"], "quarantine": copy["quarantine"]}
        for segment, copy in settled + repaired
        if segment in exceeded and copy["quarantine"]
    ]


def confirmed_losses(exceeded, backups):
    """Says where the records beyond each confirmed seal are, and how to export them."""
    lines = []
    for segment, seal in sorted(exceeded.items()):
        if seal["state"] != "confirmed":
            continue
        records = "the records of %s from offset %d" % (segment, seal["end_offset"])
        entries = [one for one in backups if one["segment"] == segment]
        if not entries:
            lines.append("DATA LOSS: this run reported no backup of %s. The server may have truncated them." % records)
            continue
        lines.append("DATA LOSS: removed %s. To produce them again (see malachi explain replay), export them:" % records)
        for one in entries:
            command = "malachi salvage %s --from-offset %d --format ndjson --out %s"
            arguments = (quote(one["quarantine"]), seal["end_offset"], quote(segment + ".ndjson"))
            lines.append("On the host of %s: %s" % (one["node"], command % arguments))
        if len(entries) > 1:
            lines.append("These exports overlap. Produce only the longest.")
    return lines


class FilterModule:
    """Registers the filters with Ansible."""

    def filters(self):
        """Returns the filters by name."""
        filters = (undecided_by_size, exceeded_seals, diagnosed_seals, withheld, seal_refusal, seal_backups, confirmed_losses)
        return {one.__name__: one for one in filters + (overruns_to_repair,)}
