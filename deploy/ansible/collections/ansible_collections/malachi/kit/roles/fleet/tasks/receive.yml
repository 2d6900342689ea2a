---
- name: Create a directory for ranges from other hosts
  ansible.builtin.file:
    path: '{{ malachi_pieces_dir }}'
    state: directory
    mode: '0700'

- name: Upload and unpack the ranges
  ansible.builtin.unarchive:
    src: '{{ item }}'
    dest: '{{ malachi_pieces_dir }}'
  loop: "{{ query('fileglob', malachi_scratch ~ '/pieces/' ~ malachi_node ~ '/*.tar') }}"
  loop_control:
    label: from {{ item | basename | splitext | first }}
