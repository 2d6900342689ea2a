"""Preloads the installed Ansible library so that a module's bundled copy is not used."""

import contextlib
import gc

# A module runs for a moment, so garbage collection only costs time.
gc.disable()
with contextlib.suppress(ImportError):
    import ansible.module_utils.basic  # noqa: F401
gc.freeze()
