"""Sends SIGKILL to the playbook's process group at event number KILL_AT."""

import os
import signal

from ansible.plugins.callback import CallbackBase


class CallbackModule(CallbackBase):
    """Counts task starts and successful host results, and writes the total to KILL_COUNT."""

    CALLBACK_VERSION = 2.0
    CALLBACK_NAME = "kill_at"
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self):
        super().__init__()
        self.events = 0

    def event(self):
        """Counts an event and kills the run if it is the selected one."""
        self.events += 1
        if self.events == int(os.environ.get("KILL_AT", "0")):
            os.killpg(0, signal.SIGKILL)

    def v2_playbook_on_task_start(self, task, is_conditional):
        self.event()

    def v2_runner_on_ok(self, result):
        self.event()

    def v2_playbook_on_stats(self, stats):
        with open(os.environ["KILL_COUNT"], "w", encoding="utf-8") as count:
            count.write(str(self.events))
