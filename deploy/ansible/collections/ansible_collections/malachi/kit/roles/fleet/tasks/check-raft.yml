---
# Without a Raft directory beside the log directory, the command exits 2 and nothing is checked.
- name: Check the Raft directory
  malachi.kit.run:
    program: '{{ malachi_program }}'
    command: metadata
    options:
      ra-dir: '{{ malachi_log_root }}/..'
      # The module's temporary directory.
      out: metadata.json
  register: malachi_raft
  failed_when: false

- name: Verify that the node could start again
  ansible.builtin.assert:
    that: malachi_raft_faults | length == 0
    quiet: true
    fail_msg: >-
      The Raft state is damaged: {{ malachi_raft_faults | map(attribute='message') | join('; ') }}.
      Run malachi diagnose before you stop or start this node.
  when: malachi_raft.answer.boot_faults is defined
  vars:
    malachi_raft_faults: >-
      {{ malachi_raft.answer.errors + malachi_raft.answer.boot_faults }}
