---
# An earlier name, which custom playbooks may import.
- name: Run schedule-hosts
  ansible.builtin.import_tasks: schedule-hosts.yml
