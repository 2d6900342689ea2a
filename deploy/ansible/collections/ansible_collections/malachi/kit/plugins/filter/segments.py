"""Jinja filters over the JSON output of malachi."""


def is_active(segment):
    """Whether the metadata lists the segment as active."""
    return (segment["control"] or {}).get("state") == "active"


def led_by(comparison, node):
    """Names of the active segments with findings whose primary is this node."""
    return [
        "%s-r%s-s%s" % (topic["name"], key_range["seq"], segment["seq"])
        for topic in comparison["topics"]
        for key_range in topic["ranges"]
        for segment in key_range["segments"]
        if segment["state"] == "active" and segment["primary"] == node
    ]


def own_copies(repair, node):
    """The node's copies in a repair result, keyed by segment."""
    segments = repair.get("segments", [])
    return {one["segment"]: copy for one in segments for copy in one["copies"] if copy["replica"] == node}


def restart_risks(comparison, repair, node):
    """Lists the reasons why restarting the node after the repair would lose active records.

    A primary resumes from the end of its own copy, and followers that are ahead then acknowledge
    new records without storing them. Inventories of running nodes are taken at different times,
    but the repair read this copy after all of them. A healthy primary therefore has at least as
    many records as any follower's inventory.
    """
    copies = own_copies(repair, node)
    led = led_by(comparison, node)
    risks = []
    for segment in filter(is_active, comparison["segments"]):
        name = segment["segment"]
        copy = copies.get(name)
        if copy is None:
            continue
        longest = max(other["records"] or 0 for other in segment["copies"].values())
        if segment["verdict"] == "content" or copy["outcome"] == "conflict":
            risks.append("copies of the active segment %s have diverged, and sealing could delete one version" % name)
        elif name in led and (copy["records"] or 0) < longest:
            risks.append("it is the primary for the active segment %s and has fewer records than a follower" % name)
    return risks


def repaired_on(repair, node):
    """Names of the segments that the repair fixes on this node."""
    return [name for name, copy in own_copies(repair, node).items() if copy["outcome"] == "mended"]


def in_motion(comparison, running, earlier):
    """Names of the segments whose findings are explained by live writes: lag or new segments.

    `earlier` names the segments that had findings when the run began.
    """

    def is_moving(segment):
        copies = segment["copies"]
        if segment["unlisted"]:
            is_sound = all(copy["status"] in ("ok", "missing", "empty") for copy in copies.values())
            return is_sound and segment["segment"] not in earlier
        return is_active(segment) and segment["verdict"] == "lagging" and all(node in running for node in copies)

    return [segment["segment"] for segment in comparison.get("segments", []) if is_moving(segment)]


def what_is_left(segments, diagnosis):
    """Describes the unresolved problems in the compared segments."""
    losses = {one["segment"]: one["lost"] for one in diagnosis.get("segments", []) if one["lost"]}
    lost, unlisted, active, others = [], [], [], []
    for segment in segments:
        name = segment["segment"]
        if name in losses:
            lost.extend("%s of %s" % (offsets(run), name) for run in losses[name])
        else:
            (unlisted if segment["unlisted"] else active if is_active(segment) else others).append(name)
    sentences = [
        ("Not intact on any replica checked: %s.", lost),
        ("Segments whose copies differ: %s.", others),
        (
            "Active segments out of sync: %s. Before starting any node, run inventory.yml, pass the"
            " inventories to malachi diagnose and follow its steps.",
            active,
        ),
        ("Skipped because they are not in the metadata: %s. Refresh the metadata.", unlisted),
    ]
    return [text % ", ".join(names) for text, names in sentences if names]


def offsets(run):
    """Formats an offset range for display."""
    return ("offset {first}" if run["first"] == run["last"] else "offsets {first} to {last}").format(**run)


class FilterModule:
    """Registers the filters with Ansible."""

    def filters(self):
        """Returns the filters by name."""
        filters = {one.__name__: one for one in (led_by, restart_risks, repaired_on, in_motion, what_is_left)}
        # mended_on is the earlier name of repaired_on.
        return {**filters, "mended_on": repaired_on}
