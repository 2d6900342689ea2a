---
# An earlier name, which custom playbooks may import.
- name: Run install-metadata-snapshots
  ansible.builtin.import_tasks: install-metadata-snapshots.yml
