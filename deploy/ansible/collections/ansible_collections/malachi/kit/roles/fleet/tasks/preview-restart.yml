---
# A running node may be appending or deleting expired files, so refused files are checked twice.
- name: Preview startup recovery
  malachi.kit.run:
    program: '{{ malachi_program }}'
    command: recover
    options:
      max-rate: '{{ malachi_max_rate }}'
      only-findings: true
    operands: ['{{ malachi_log_root }}']
  register: malachi_restart
  failed_when: malachi_restart.answer is not defined

- name: Verify that a restart would not lose records
  ansible.builtin.include_tasks: keep-up.yml
  when: malachi_doubtful | length > 0
  vars:
    malachi_doubtful: "{{ malachi_restart.answer.files | selectattr('outcome', 'eq', 'refused') | map(attribute='path') }}"
