---
- name: Settle the planned copies
  malachi.kit.run:
    program: '{{ malachi_program }}'
    command: settle
    options: '{{ malachi_settle_options }}'
    documents:
      plan.json: '{{ malachi_own_batch }}'
    apply: true
  register: malachi_settled
  failed_when: malachi_settled is failed or (malachi_settled.stale and malachi_last_try | default(false))

- name: Record where the records beyond a confirmed seal are backed up
  ansible.builtin.set_fact:
    malachi_backups: >-
      {{ malachi_backups | default([])
       | union(malachi_exceeded | malachi.kit.seal_backups(malachi_settled.answer, malachi_repair_result.answer | default({}))) }}
  when: malachi_exceeded | default({}) | length > 0 and not ansible_check_mode
