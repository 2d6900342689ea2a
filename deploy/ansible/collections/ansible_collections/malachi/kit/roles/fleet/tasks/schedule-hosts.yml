---
- name: Take over the state of an interrupted run
  ansible.builtin.include_tasks: take-over.yml
  when: (malachi_was_stopped or 'legacy' in malachi_state.stdout_lines) and not ansible_check_mode

- name: Group the hosts by required action
  ansible.builtin.group_by:
    key: malachi_{{ malachi_turn }}
  changed_when: false

- name: Remove unused ranges
  ansible.builtin.file:
    path: '{{ malachi_leftovers }}'
    state: absent
  when: malachi_turn in ['idle', 'held_back'] and malachi_needed | default([]) | length > 0
  changed_when: false
  diff: false
