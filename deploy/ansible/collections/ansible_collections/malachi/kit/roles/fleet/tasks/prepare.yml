---
- name: Create a temporary directory
  ansible.builtin.tempfile:
    path: '{{ malachi_scratch_parent }}'
    prefix: malachi-fleet.
    state: directory
  register: malachi_scratch_made
  check_mode: false
  changed_when: false
