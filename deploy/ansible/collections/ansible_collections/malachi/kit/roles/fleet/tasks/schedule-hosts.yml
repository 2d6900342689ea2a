---
- name: Group the hosts by required action
  ansible.builtin.group_by:
    key: malachi_{{ malachi_turn }}
  changed_when: false

- name: Remove unused ranges
  ansible.builtin.file:
    path: '{{ malachi_pieces_dir }}'
    state: absent
  when: malachi_turn in ['idle', 'held_back'] and malachi_needed | default([]) | length > 0
  changed_when: false
  diff: false
