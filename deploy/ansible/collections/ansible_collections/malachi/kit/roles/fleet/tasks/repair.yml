---
- name: Repair the copies
  malachi.kit.run:
    program: '{{ malachi_program }}'
    command: repair
    options:
      metadata: compared.json
      node: '{{ malachi_node }}={{ malachi_log_root }}'
      segment: '{{ malachi_suspects }}'
      donor: "{{ malachi_donors | map('regex_replace', '^', malachi_pieces_dir ~ '/') }}"
      quarantine: '{{ malachi_work_dir }}/quarantine'
      trust-metadata: '{{ malachi_trusted }}'
      assume-stopped: '{{ malachi_assume_stopped | bool }}'
      max-mend: '{{ malachi_max_mend }}'
    documents:
      compared.json: '{{ malachi_compared.answer }}'
    apply: true
  register: malachi_repair_result
  check_mode: '{{ ansible_check_mode or malachi_previews | default(false) }}'
  changed_when: malachi_repair_result.copies > 0 and not malachi_previews | default(false)
