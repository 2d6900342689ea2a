---
- name: Plan overrun truncation on the controller
  malachi.kit.run:
    program: '{{ malachi_controller_program }}'
    command: plan-overrun
    options:
      metadata: '{{ malachi_metadata }}'
      inventory: '{{ malachi_inventories }}'
      down: "{{ (malachi_unseen + malachi_off) | map('extract', hostvars, 'malachi_node') }}"
      batch-size: 1000000
  register: malachi_plan
  delegate_to: localhost
  run_once: true
