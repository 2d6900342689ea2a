---
# An earlier name, which custom playbooks may import.
- name: Run repair-host
  ansible.builtin.import_tasks: repair-host.yml
