---
# An earlier name, which custom playbooks may import.
- name: Run replan-and-settle
  ansible.builtin.import_tasks: replan-and-settle.yml
