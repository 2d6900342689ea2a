---
- name: Verify that a start would not let the server truncate acknowledged records
  ansible.builtin.assert:
    that: not malachi_own_withheld
    quiet: true
    fail_msg: "not restarted because it is a replica of {{ malachi_own_withheld | join(', ') }}"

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

- name: Check that a change would be allowed after the stop
  ansible.builtin.include_tasks: check-detection.yml
  when: malachi_runs and not malachi_assume_stopped | bool
