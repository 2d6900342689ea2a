---
# Any other refusal of this dry run may be caused by the running node, or affect only some of the copies.
- name: Preview the settle
  malachi.kit.run:
    program: '{{ malachi_program }}'
    command: settle
    options: '{{ malachi_settle_options }}'
    documents:
      plan.json: '{{ malachi_own_batch }}'
  register: malachi_settle_preview
  when: malachi_actions | length > 0
  failed_when: false

- name: Verify that a running node can be detected on this volume
  ansible.builtin.assert:
    that:
      - not malachi_settle_preview.undetectable | default(false)
      - not malachi_repair_result.undetectable | default(false)
    quiet: true
    fail_msg: >-
      not stopped because {{ malachi_log_root }} is on a shared file system, where a node on another machine
      cannot be detected. Check that no other machine runs a node on this volume.
      DATA LOSS if one does: to proceed, set malachi_assume_stopped.
