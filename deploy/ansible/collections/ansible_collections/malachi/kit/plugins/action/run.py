"""Parses a malachi command's output, or saves it to a file on the controller."""

import json
import os
import tempfile

from ansible.plugins.action import ActionBase


def save(text, path):
    """Replaces the file atomically."""
    directory = os.path.dirname(os.path.abspath(path))
    os.makedirs(directory, exist_ok=True)
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir=directory, delete=False) as new:
        new.write(text)
    os.replace(new.name, path)


class ActionModule(ActionBase):
    """Implements save_to, which keeps very large outputs out of Ansible's variables."""

    TRANSFERS_FILES = False

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        arguments = self._task.args.copy()
        save_to = arguments.pop("save_to", None)
        result.update(self._execute_module("malachi.kit.run", module_args=arguments, task_vars=task_vars))
        document = result.pop("document", "")
        if save_to and not result.get("failed"):
            save(document, save_to)
        elif document:
            result["answer"] = json.loads(document)
        return result
