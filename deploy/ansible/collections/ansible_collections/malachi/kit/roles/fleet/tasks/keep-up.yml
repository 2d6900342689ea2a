---
# Startup recovery can discard intact records that follow unrepaired corruption. This dry run fails
# in that case, so the node is not restarted.
- name: Verify that a restart would not lose records
  malachi.kit.run:
    program: '{{ malachi_program }}'
    command: recover
    operands: '{{ malachi_doubtful }}'
