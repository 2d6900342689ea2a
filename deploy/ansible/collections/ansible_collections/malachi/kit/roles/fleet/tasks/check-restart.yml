---
- name: Verify that the log directory allows a start
  ansible.builtin.assert:
    that: not malachi_marker_errors and not malachi_needed_files
    quiet: true
    fail_msg: >-
      not restarted: {{ malachi_marker_errors | join('; ')
      or malachi_needed_files | join(', ') ~ ' may have records that the replicas lack' }}
  vars:
    malachi_marker_errors: "{{ malachi_inventory.node_errors | selectattr('code', 'eq', 'ENOSTART') | map(attribute='message') }}"
    malachi_needed_files: '{{ malachi_compared.answer | default({}) | malachi.kit.files_to_review(malachi_node) }}'

- name: Check the Raft state
  ansible.builtin.import_tasks: check-raft.yml
