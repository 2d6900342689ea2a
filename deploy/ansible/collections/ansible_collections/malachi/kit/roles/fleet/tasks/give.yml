---
# An earlier name, which custom playbooks may import.
- name: Run export-ranges
  ansible.builtin.import_tasks: export-ranges.yml
