---
- name: Resume interrupted repairs
  malachi.kit.run:
    program: '{{ malachi_program }}'
    command: repair
    options:
      node: '{{ malachi_node }}={{ malachi_log_root }}'
      segment: '{{ malachi_half_repaired }}'
      quarantine: '{{ malachi_work_dir }}/quarantine'
      trust-metadata: '{{ malachi_trusted }}'
      assume-stopped: '{{ malachi_assume_stopped | bool }}'
    apply: true
