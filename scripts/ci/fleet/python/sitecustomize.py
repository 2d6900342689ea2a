"""Preloads the installed Ansible library so that a module's bundled copy is not used."""

import contextlib

with contextlib.suppress(ImportError):
    import ansible.module_utils.basic  # noqa: F401
