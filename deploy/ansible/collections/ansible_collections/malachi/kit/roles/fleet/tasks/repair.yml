---
# --trust-metadata also skips the comparison of a seal with this volume and its Raft state, so a dry run makes that first.
# The repair itself cannot use --without, which would also resync the active segments.
- name: Check the seals of the overruns that the repair removes
  malachi.kit.run:
    program: '{{ malachi_program }}'
    command: repair
    options:
      metadata: compared.json
      node: '{{ malachi_node }}={{ malachi_log_root }}'
      segment: '{{ malachi_minority_overruns }}'
      without: '{{ malachi_overrun_peers.values() | flatten | unique }}'
    documents:
      compared.json: '{{ malachi_compared.answer }}'
  register: malachi_seal_check
  when: malachi_minority_overruns | length > 0
  changed_when: false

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
      trust-metadata: '{{ malachi_trusted + malachi_cleared_overruns }}'
      assume-stopped: '{{ malachi_assume_stopped | bool }}'
      max-mend: '{{ malachi_max_mend }}'
    documents:
      compared.json: '{{ malachi_compared.answer }}'
    apply: true
  register: malachi_repair_result
  check_mode: '{{ ansible_check_mode or malachi_previews | default(false) }}'
  changed_when: malachi_repair_result.copies > 0 and not malachi_previews | default(false)
