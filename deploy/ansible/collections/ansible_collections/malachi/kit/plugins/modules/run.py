#!/usr/bin/python
"""Runs a malachi command and converts its output to an Ansible result."""

DOCUMENTATION = r"""
module: run
short_description: Run a malachi command
description:
  - Runs C(malachi) with C(--json). Exit codes 2, 3 and 4 fail the task; exit code 1 (findings) does not.
  - In check mode, writing commands are dry runs. C(changed) reports whether a copy was or would be modified.
  - In diff mode, writing and planning commands show their human-readable output.
options:
  command:
    description: The command.
    type: str
    required: true
  options:
    description:
      - Command options by name, excluding C(--json) and C(--apply).
      - A list repeats the option for each value. True passes a bare flag. False or null omits the option.
    type: dict
    default: {}
  operands:
    description: Positional arguments.
    type: list
    elements: str
    default: []
  program:
    description: The malachi command.
    type: list
    elements: str
    default: [malachi]
  apply:
    description: Whether to add C(--apply). It is never added in check mode.
    type: bool
    default: false
  plans:
    description: Whether the output is a plan. If so, findings mark the task as changed.
    type: bool
    default: false
  documents:
    description: Input files to create in the command's working directory, as a map from name to contents.
    type: dict
    default: {}
  records_of:
    description:
      - For an inventory of sizes, the segments whose records are read too, as a map from name to sealed size.
      - A copy that has its sealed size is not read. The option C(max-rate) limits the read.
    type: dict
  save_to:
    description: Save the output to this file on the controller instead of returning it.
    type: path
attributes:
  check_mode: {support: full, description: Runs the command without C(--apply).}
  diff_mode: {support: full, description: Shows the command's output without C(--apply).}
author: The malachi-kit maintainers
"""

EXAMPLES = r"""
- name: Take the inventory of a host
  malachi.kit.run:
    command: inventory
    options: {node: "malachi@n1=/var/lib/malachi/log"}
    save_to: inventories/n1.json

- name: Settle the copies of a host whose node is stopped
  malachi.kit.run:
    command: settle
    options: {plan: plan.json, node: "malachi@n1=/var/lib/malachi/log"}
    documents: {plan.json: "{{ plan | to_json }}"}
    apply: true
"""

RETURN = r"""
answer:
  description: The command's parsed JSON output.
  type: dict
  returned: unless C(save_to) is given
copies:
  description: The number of copies that were or would be modified.
  type: int
  returned: always
findings:
  description: Whether something needs attention (exit code 1).
  type: bool
  returned: always
stale:
  description: Whether the only failure was that copies changed after planning.
  type: bool
  returned: always
undetectable:
  description: Whether a dry run predicts that the change needs C(--assume-stopped).
  type: bool
  returned: always
exit_code:
  description: The exit code.
  type: int
  returned: always
unfinished:
  description: For an inventory, each copy (C(segment)) with an interrupted command (C(unfinished)).
  type: list
  returned: always
node_errors:
  description: For an inventory, the errors that it lists for each node.
  type: list
  returned: always
"""

import json
import os
import shutil

from ansible.module_utils.basic import AnsibleModule

# Exit codes of a completed command. A killed command has a negative code.
ANSWERS = (0, 1)
FINDINGS = 1
# Distinguishes errors from notes on stderr.
PREFIX = "malachi: "
REFUSED = 4
FORMAT_MARKER = "malachi.format"


def option_words(options):
    """Converts options to command-line arguments."""
    words = []
    for name, value in options.items():
        for one in value if isinstance(value, list) else [value]:
            if one is True:
                words.append("--" + name)
            elif one is not None and one is not False:
                words.append("--%s=%s" % (name, one))
    return words


def changed_copies(answer):
    """The copies that settle or repair modified, or would modify."""
    return [
        copy
        for copy in worked_on(answer)
        if copy.get("outcome") == "mended" or copy.get("changed_files", 0) > 0 or copy.get("begun")
    ]


def worked_on(answer):
    """The per-copy and per-file results of a writing command."""
    copies = [copy for segment in answer.get("segments", []) for copy in segment["copies"]]
    return answer.get("results", []) + answer.get("files", []) + copies


def errors_in(err):
    """Extracts the error messages from stderr, falling back to all of stderr."""
    errors = [line[len(PREFIX) :] for line in err.splitlines() if line.startswith(PREFIX)]
    return "\n".join(errors) or err.strip()


def reasons(answer):
    """Lists each refused copy or file with the reason."""
    refused = [one for one in worked_on(answer) if one.get("outcome") == "refused" and one.get("reason")]
    return "\n".join("%s: %s" % (one.get("path") or one.get("directory"), one["reason"]) for one in refused)


def unfinished_copies(answer):
    """The copies in an inventory that have an interrupted command."""
    copies = [copy for node in answer["nodes"] for copy in node["copies"] if copy.get("unfinished")]
    return [{"segment": copy["segment"], "unfinished": copy["unfinished"]} for copy in copies]


def is_stale(rc, answer):
    """Whether the only failure was that copies changed after planning."""
    if rc != REFUSED:
        return False
    summary = answer.get("summary", {})
    refused = summary.get("refused", 0) + summary.get("failed", 0) + len(answer.get("errors", []))
    return summary.get("stale", 0) > 0 and refused == 0


def link_copies(node, copies, view):
    """Makes `view` a log directory that has only these copies, as links."""
    os.mkdir(view)
    marker = os.path.join(node["root"], FORMAT_MARKER)
    if os.path.exists(marker):
        shutil.copy(marker, view)
    for copy in copies:
        shard = "" if copy["shard"] is None else "shard_%d" % copy["shard"]
        os.symlink(os.path.join(node["root"], shard, copy["segment"]), os.path.join(view, copy["segment"]))


def take_mixed_inventory(module):
    """Takes an inventory of sizes, and adds the records of the segments in `records_of`.

    `malachi inventory --records` reads a whole log directory, so it is given one that links to those copies.
    The command line therefore does not grow with their number.
    """
    options = dict(module.params["options"])
    max_rate = options.pop("max-rate", None)
    sealed_sizes = module.params["records_of"]

    def take(changes):
        words = option_words({**options, **changes, "json": True})
        return module.run_command(module.params["program"] + ["inventory"] + words, cwd=module.tmpdir)

    rc, out, err = take({})
    if rc not in ANSWERS:
        return rc, out, err
    inventory = json.loads(out)
    for number, node in enumerate(inventory["nodes"]):
        copies = {
            copy["segment"]: copy
            for copy in node["copies"]
            if copy["segment"] in sealed_sizes and copy["stored_bytes"] != sealed_sizes[copy["segment"]]
        }
        if not copies:
            continue
        view = os.path.join(module.tmpdir, "log-%d" % number)
        link_copies(node, copies.values(), view)
        read_rc, out, err = take({"node": node["node"] + "=" + view, "records": True, "max-rate": max_rate})
        if read_rc not in ANSWERS:
            return read_rc, out, err.replace(view, node["root"])
        for copy in json.loads(out)["nodes"][0]["copies"]:
            copies[copy["segment"]]["log"] = copy["log"]
    return rc, json.dumps(inventory), ""


def main():
    """Writes the input files, runs the command in their directory and reports the result."""
    module = AnsibleModule(
        argument_spec={
            "command": {"type": "str", "required": True},
            "options": {"type": "dict", "default": {}},
            "operands": {"type": "list", "elements": "str", "default": []},
            "program": {"type": "list", "elements": "str", "default": ["malachi"]},
            "apply": {"type": "bool", "default": False},
            "plans": {"type": "bool", "default": False},
            "documents": {"type": "dict", "default": {}},
            "records_of": {"type": "dict"},
            # Consumed by the action plugin on the controller.
            "save_to": {"type": "path"},
        },
        supports_check_mode=True,
    )
    params = module.params
    for name, text in params["documents"].items():
        with open(os.path.join(module.tmpdir, name), "w", encoding="utf-8") as document:
            document.write(text if isinstance(text, str) else json.dumps(text))
    command = params["program"] + [params["command"]] + option_words(params["options"]) + params["operands"]
    result = {"changed": False}
    if (params["apply"] or params["plans"]) and module._diff:  # pylint: disable=protected-access
        result["diff"] = {"prepared": module.run_command(command, cwd=module.tmpdir)[1]}
    if params["apply"] and not module.check_mode:
        command = command + ["--apply"]
    if params["records_of"] is None:
        rc, out, err = module.run_command(command + ["--json"], cwd=module.tmpdir)
    else:
        rc, out, err = take_mixed_inventory(module)
    try:
        answer = json.loads(out)
    except ValueError:
        answer = {}
    result.update(exit_code=rc, findings=rc == FINDINGS, stale=is_stale(rc, answer), document=out)
    result["undetectable"] = answer.get("predicted_refusal", {}).get("code") == "EUNCHECKED"
    is_inventory = answer and params["command"] == "inventory"
    result["unfinished"] = unfinished_copies(answer) if is_inventory else []
    result["node_errors"] = [error for node in answer["nodes"] for error in node["errors"]] if is_inventory else []
    result["copies"] = len(changed_copies(answer)) if params["apply"] else 0
    result["changed"] = result["copies"] > 0 or (params["plans"] and result["findings"])
    if rc not in ANSWERS and not result["stale"]:
        if params["apply"]:
            # Omit the full output, which would bury the error message.
            del result["document"]
        module.fail_json(msg=errors_in(err) or reasons(answer) or "malachi ended with exit code %d" % rc, **result)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
