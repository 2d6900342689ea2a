---
# Create the directory as the login user so that fetch can stream its files. With become, fetch
# loads each file into memory.
- name: Create the export directory
  ansible.builtin.tempfile:
    path: '{{ malachi_pieces_parent }}'
    prefix: malachi-pieces.
    state: directory
  vars:
    ansible_become: false
  register: malachi_pieces_made
  changed_when: false

- name: Export the ranges that other hosts need
  block:
    - name: Write the ranges to archives
      malachi.kit.pieces:
        program: '{{ malachi_program }}'
        pieces: '{{ malachi_given }}'
        directory: '{{ malachi_pieces_made.path }}'
      register: malachi_pieces

    - name: Fetch the archives
      ansible.builtin.fetch:
        src: '{{ item.path }}'
        dest: '{{ malachi_scratch }}/pieces/{{ item.node }}/{{ inventory_hostname }}.tar'
        flat: true
      vars:
        ansible_become: false
      loop: '{{ malachi_pieces.archives }}'
      loop_control:
        label: for {{ item.node }}
      changed_when: false
  always:
    - name: Remove the directory
      ansible.builtin.file:
        path: '{{ malachi_pieces_made.path }}'
        state: absent
      changed_when: false
      diff: false
