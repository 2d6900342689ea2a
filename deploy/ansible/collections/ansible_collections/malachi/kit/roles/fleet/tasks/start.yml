---
- name: Start the node
  ansible.builtin.command: '{{ malachi_start }}'
  changed_when: true

- name: Wait until the node is ready
  ansible.builtin.import_tasks: wait-until-ready.yml
