"""Jinja filters over the JSON output of malachi."""

import re
from posixpath import basename, dirname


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


def error_messages(result, plan):
    """Omits missing log files in directories that the metadata does not list: retention deletes one file at a time."""
    unlisted = {one["segment"] for one in plan.get("skipped", []) if one["reason"] == "not_in_metadata"}
    errors = result.get("errors", [])
    return [one["message"] for one in errors if one["code"] != "ENOLOG" or directory_of(one) not in unlisted]


def directory_of(file):
    """The name of the directory that contains the file."""
    return basename(dirname(file["path"]))


def comparison_problems(comparison, plan):
    """Describes the findings of a comparison that are not in its `segments`."""
    summary = comparison["summary"]
    if summary["control"] == "unavailable":
        return ["No metadata was given. Set malachi_metadata"] + error_messages(comparison, plan)
    # A comparison of single copies never passes, and has no `content`.
    if summary["content"] and not (summary["passed"] or any(comparison[key] for key in ("segments", "skipped", "errors"))):
        return ["No log directory has a copy. Check that the volumes are mounted"]
    skipped = ["{segment} was not compared ({reason})".format(**one) for one in comparison["skipped"]]
    # The path does not identify the node, because hosts usually have the same log directory.
    nodes = sorted({one["node"] for one in comparison.get("stray_files", []) if one["may_have_records"]})
    return error_messages(comparison, plan) + ["Review the stray files on " + node for node in nodes] + skipped


def settle_problems(plan, settlements):
    """Describes the errors of a plan and of the hosts' settle results, and the overruns that remain."""
    problems = [message for result in [plan] + settlements for message in error_messages(result, plan)]
    left = [one for result in settlements for one in result["results"] if one["outcome"] in ("short", "damaged")]
    problems += ["{segment}/{replica} was not settled ({outcome}). Run repair.yml".format(**one) for one in left]
    if plan["skipped_overruns"] or (not plan["measured"] and "replica_not_supplied" in plan["skipped_by_reason"]):
        problems.append("Copies that may be overrun were skipped. Check that every replica's host is reachable and in the malachi group")
    elif plan.get("unverified_copies") or measured_nothing(plan):
        problems.append("Copies that may be overrun have no seal in the metadata. Check that the metadata is current and belongs to this cluster")
    return problems


def measured_nothing(plan):
    """Whether no copy was compared with a seal although some should have been, for which `settle` exits 1."""
    # A saved copy, such as orders-r0-s0.bak, is no segment.
    is_saved = lambda one: one["reason"] == "not_in_metadata" and not re.search(r"-r\d+-s\d+$", one["segment"])
    has_no_seal = lambda one: one["reason"] in ("active", "not_a_replica") or one["segment"] in plan.get("leftovers", [])
    return not plan["measured"] and not all(has_no_seal(one) or is_saved(one) for one in plan["skipped"])


def plan_warnings(plan, is_compared):
    """Describes the findings of a plan that a roll, a backfill or retention can also cause."""
    keys = ["orphaned_fences", "fenced_followers", "unverified_copies"] + ([] if is_compared else ["short"])
    warnings = ["{segment}/{replica}: {0}".format(key, **copy) for key in keys for copy in plan.get(key, [])]
    warnings += ["%s: rolled_segments" % segment for segment in plan.get("rolled_segments", [])]
    return warnings + (["No copy was compared with a seal"] if plan.get("measured") == 0 else [])


def files_to_review(comparison, node):
    """Paths of the needed files in the node's saved copies, which forbid its start.

    A rotated file does not count. It was compared only with its own log, which the repair may complete.
    """
    files = [one for one in comparison.get("stray_files", []) if one["node"] == node and one["may_have_records"]]
    # A saved copy can contain a directory with the segment's own name.
    is_nested = lambda file: basename(dirname(dirname(file["path"]))).startswith(file["segment"])
    return [one["path"] for one in files if directory_of(one) != one["segment"] or is_nested(one)]


def offsets(run):
    """Formats an offset range for display."""
    return ("offset {first}" if run["first"] == run["last"] else "offsets {first} to {last}").format(**run)


class FilterModule:
    """Registers the filters with Ansible."""

    def filters(self):
        """Returns the filters by name."""
        filters = {one.__name__: one for one in (led_by, restart_risks, repaired_on, in_motion, what_is_left)}
        filters.update({one.__name__: one for one in (comparison_problems, settle_problems, plan_warnings, files_to_review)})
        return filters
