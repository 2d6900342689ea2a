---
# An earlier name, which custom playbooks may import.
- name: Run inspect-host
  ansible.builtin.import_tasks: inspect-host.yml
