---
- name: Wait until the node has caught up
  ansible.builtin.command: '{{ malachi_is_ready }}'
  register: malachi_ready
  until: malachi_ready.rc == 0
  retries: '{{ malachi_ready_retries }}'
  delay: '{{ malachi_ready_delay }}'
  changed_when: false
