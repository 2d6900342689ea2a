---
# An earlier name, which custom playbooks may import.
- name: Run skip-node
  ansible.builtin.import_tasks: skip-node.yml
