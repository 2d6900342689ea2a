---
- name: Plan overrun truncation on the controller
  malachi.kit.run:
    program: '{{ malachi_controller_program }}'
    command: plan-overrun
    options: '{{ malachi_plan_options }}'
  register: malachi_plan
  delegate_to: localhost
  run_once: true

# The plan skips a segment if one of its hosts did not respond, but the other replicas can be a majority.
- name: Check the seals of the skipped overruns
  malachi.kit.run:
    program: '{{ malachi_controller_program }}'
    command: plan-overrun
    options: "{{ malachi_plan_options | combine({'partial': true}) }}"
  register: malachi_partial_plan
  when: malachi_plan.answer.skipped_overruns > 0
  delegate_to: localhost
  run_once: true
