---
# An earlier name, which custom playbooks may import.
- name: Run preview-restart
  ansible.builtin.import_tasks: preview-restart.yml
