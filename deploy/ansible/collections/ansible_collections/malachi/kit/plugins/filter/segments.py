"""What the role asks of the toolkit's answers."""


def is_active(segment):
    """Whether the metadata says that it is written to."""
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
    """The node's copies in an answer of repair, by their segments."""
    segments = repair.get("segments", [])
    return {one["segment"]: copy for one in segments for copy in one["copies"] if copy["replica"] == node}


def restart_risks(comparison, repair, node):
    """Why a restart of the node would cost records of active segments even after that repair, a sentence each.

    A primary leads with what it holds, and longer followers acknowledge new records without storing them. Inventories of
    running nodes are of different moments, but the repair has read the copy after all of them: what a follower held
    then, a sound primary holds by now.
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
            risks.append("copies of the active segment %s hold different records, and a seal can delete one version" % name)
        elif name in led and (copy["records"] or 0) < longest:
            risks.append("it leads the active segment %s, and holds less than a follower" % name)
    return risks


def mended_on(repair, node):
    """Names of the segments whose copies on the node a repair mends."""
    return [name for name, copy in own_copies(repair, node).items() if copy["outcome"] == "mended"]


def in_motion(comparison, running, earlier):
    """Names of the segments whose findings come of nodes that run: copies read at different moments, and new segments.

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
    """What is still wrong with segments of a comparison, in sentences."""
    losses = {one["segment"]: one["lost"] for one in diagnosis.get("segments", []) if one["lost"]}
    lost, unlisted, active, others = [], [], [], []
    for segment in segments:
        name = segment["segment"]
        if name in losses:
            lost.extend("%s of %s" % (offsets(run), name) for run in losses[name])
        else:
            (unlisted if segment["unlisted"] else active if is_active(segment) else others).append(name)
    sentences = [
        ("Whole in no copy that was looked at: %s.", lost),
        ("Copies do not agree of: %s.", others),
        (
            "Active, and not level: %s; before a node is started, run inventory.yml, and follow what"
            " malachi diagnose says of its inventories.",
            active,
        ),
        ("Not in the metadata, and left alone: %s; take it anew.", unlisted),
    ]
    return [text % ", ".join(names) for text, names in sentences if names]


def offsets(run):
    """A run of offsets, for a person."""
    return ("offset {first}" if run["first"] == run["last"] else "offsets {first} to {last}").format(**run)


class FilterModule:
    """Makes them known to Ansible."""

    def filters(self):
        """By their names."""
        return {one.__name__: one for one in (led_by, restart_risks, mended_on, in_motion, what_is_left)}
