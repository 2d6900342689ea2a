"""Loads Ansible's plugins once in the controller, instead of in the worker of every task."""

import gc

from ansible.plugins import loader
from ansible.plugins.callback import CallbackBase


class CallbackModule(CallbackBase):
    """Warms the caches that forked workers inherit. It does not change what a playbook does."""

    CALLBACK_VERSION = 2.0
    CALLBACK_NAME = "preload"
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NEEDS_ENABLED = True

    def v2_playbook_on_start(self, playbook):
        for plugins in (loader.filter_loader, loader.test_loader):
            list(plugins.all())
        for plugins, name in ((loader.shell_loader, "sh"), (loader.action_loader, "normal")):
            plugins.get(name, class_only=True)
        # Ansible before 2.16 searches for vars plugins whenever it reads a host's variables.
        vars_plugins = list(loader.vars_loader.all())
        loader.vars_loader.all = lambda: iter(vars_plugins)
        # Garbage collection in a worker copies every inherited page. The processes are short-lived.
        gc.disable()
