---
- name: Settle the planned copies
  malachi.kit.run:
    program: '{{ malachi_program }}'
    command: settle
    options:
      plan: plan.json
      node: '{{ malachi_node }}={{ malachi_log_root }}'
      quarantine: '{{ malachi_work_dir }}/quarantine'
      assume-stopped: '{{ malachi_assume_stopped | bool }}'
    documents:
      plan.json: "{{ malachi_plan.answer | combine({'actions': malachi_actions}) }}"
    apply: true
  register: malachi_settled
  failed_when: malachi_settled is failed or (malachi_settled.stale and malachi_last_try | default(false))
