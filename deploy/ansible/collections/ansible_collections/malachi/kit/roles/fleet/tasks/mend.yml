---
# An earlier name, which custom playbooks may import.
- name: Run repair
  ansible.builtin.import_tasks: repair.yml
