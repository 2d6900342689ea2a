---
# Startup recovery can discard a corrupt last record, or intact records that follow corruption. This dry run fails
# in both cases, so the node is not restarted.
- name: Verify that a restart would not lose records
  malachi.kit.run:
    program: '{{ malachi_program }}'
    command: recover
    operands: '{{ malachi_doubtful }}'
