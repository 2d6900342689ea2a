---
- name: Identify unrecoverable records
  malachi.kit.run:
    program: '{{ hostvars[malachi_seen | first].malachi_controller_program | default(malachi_controller_program) }}'
    command: diagnose
    options:
      metadata: '{{ hostvars[malachi_seen | first].malachi_metadata | default(malachi_metadata) }}'
      inventory: '{{ malachi_inventories }}'
  register: malachi_diagnosis
  when: malachi_unsound | length > 0
  # The affected segments are still reported if diagnose fails.
  failed_when: false

- name: List segments that cannot be assessed while nodes are running
  ansible.builtin.debug:
    msg: "Not assessed because running nodes are writing to them: {{ malachi_moving | join(', ') }}."
  when: malachi_judges_copies and malachi_moving | length > 0

- name: List further findings to check with malachi diagnose
  ansible.builtin.debug:
    msg: '{{ malachi_warnings }}'
  when: malachi_warnings | length > 0
  vars:
    malachi_warnings: >-
      {{ malachi_batch | malachi.kit.plan_warnings(malachi_result | length > 0) + (malachi_problems if ansible_check_mode else []) }}

- name: Report where the records beyond the confirmed seals are
  ansible.builtin.debug:
    msg: '{{ malachi_losses }}'
  when: not ansible_check_mode and malachi_losses | length > 0

- name: Remove the temporary directory
  ansible.builtin.file:
    path: '{{ malachi_scratch }}'
    state: absent
  check_mode: false
  changed_when: false
  diff: false

- name: Report unresolved problems
  ansible.builtin.assert:
    that:
      - not malachi_unseen and not malachi_held_back and not malachi_unsound and not malachi_failures
      - ansible_check_mode or not malachi_problems
      - not malachi_seal_refusal
    quiet: true
    fail_msg: "{{ malachi_left | select | join(' ') }}"
  vars:
    malachi_held_back: '{{ groups.malachi_held_back | default([]) }}'
    malachi_reasons: "{{ malachi_failures | map('extract', hostvars, 'malachi_failure') | map('trim') | map('trim', '.') }}"
    malachi_seal_refusal: '{{ malachi_all_exceeded | malachi.kit.seal_refusal }}'
    malachi_left:
      - "{{ 'Hosts skipped because they did not respond: ' ~ malachi_unseen | join(', ') ~ '.' if malachi_unseen }}"
      - "{{ 'Hosts skipped because another replica of their segments is down: ' ~ malachi_held_back | join(', ') ~ '.' if malachi_held_back }}"
      - "{{ 'Failed: ' ~ malachi_failures | zip(malachi_reasons) | map('join', ': ') | join('; ') ~ '.' if malachi_failures }}"
      - "{{ 'Nodes that are down now: ' ~ malachi_left_down | join(', ') ~ '. No further nodes were stopped.' if malachi_left_down }}"
      - "{{ malachi_unsound | malachi.kit.what_is_left(malachi_diagnosis.answer | default({})) | join(' ') }}"
      - "{{ malachi_problems | join('. ') ~ '.' if malachi_problems }}"
      - '{{ malachi_seal_refusal }}'
