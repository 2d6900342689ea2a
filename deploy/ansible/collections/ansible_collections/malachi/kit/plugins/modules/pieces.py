#!/usr/bin/python
"""Exports the record ranges that other hosts need from this host."""

DOCUMENTATION = r"""
module: pieces
short_description: Salvage the records that other hosts need
description:
  - Exports the ranges listed under C(pieces) by C(malachi compare --inventory --json), one archive per
    destination node. Each range is stored as C(SEGMENT/FIRST-LAST.log), a donor for C(malachi repair).
options:
  pieces:
    description: The ranges to export from this host, as reported by C(compare).
    type: list
    elements: raw
    required: true
  directory:
    description: The output directory. It needs space for the archives plus one range.
    type: path
    required: true
  program:
    description: The malachi command.
    type: list
    elements: str
    default: [malachi]
author: The malachi-kit maintainers
"""

EXAMPLES = r"""
- name: Export the ranges that other hosts need
  malachi.kit.pieces:
    pieces: "{{ compared.answer.pieces | selectattr('from', 'eq', 'malachi@n1') }}"
    directory: /var/tmp/pieces
  register: given
"""

RETURN = r"""
archives:
  description: The name (C(node)) and archive (C(path)) for each destination node.
  type: list
  returned: always
"""

import os
import tarfile

from ansible.module_utils.basic import AnsibleModule

# Exit codes of a completed command. A killed command has a negative code.
ANSWERS = (0, 1)


def salvage(module, piece, path):
    """Exports a range to a file. A partial export is accepted, since it is still useful."""
    bounds = ["--from-offset", str(piece["first_offset"]), "--to-offset", str(piece["last_offset"])]
    command = module.params["program"] + ["salvage", "--quiet", "--out", path] + bounds + ["--", piece["directory"]]
    code, dummy, err = module.run_command(command)
    if code not in ANSWERS:
        module.fail_json(msg=err.strip() or "malachi salvage ended with exit code %d" % code, exit_code=code)


def main():
    """Builds the archives one range at a time."""
    module = AnsibleModule(
        argument_spec={
            "pieces": {"type": "list", "elements": "raw", "required": True},
            "directory": {"type": "path", "required": True},
            "program": {"type": "list", "elements": "str", "default": ["malachi"]},
        },
    )
    directory = module.params["directory"]
    pieces = module.params["pieces"]
    part = os.path.join(directory, "piece.log")
    archives = []
    for node in sorted({piece["for"] for piece in pieces}):
        archive = os.path.join(directory, "%d.tar" % len(archives))
        with tarfile.open(archive, "w") as tar:
            for piece in pieces:
                if piece["for"] == node:
                    salvage(module, piece, part)
                    tar.add(part, "{segment}/{first_offset}-{last_offset}.log".format(**piece))
                    os.unlink(part)
        archives.append({"node": node, "path": archive})
    module.exit_json(changed=False, archives=archives)


if __name__ == "__main__":
    main()
