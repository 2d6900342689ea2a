---
- name: Compare the inventories on the controller
  malachi.kit.run:
    program: '{{ malachi_controller_program }}'
    command: compare
    options:
      metadata: '{{ malachi_metadata }}'
      inventory: '{{ malachi_inventories }}'
      only-findings: true
    plans: '{{ ansible_check_mode }}'
  register: malachi_compared
  delegate_to: localhost
  run_once: true
