---
- name: Save the inventories
  ansible.builtin.copy:
    src: '{{ malachi_scratch }}/'
    dest: '{{ malachi_report_dir }}/'
    mode: preserve
  changed_when: false
  diff: false

- name: List the findings
  ansible.builtin.debug:
    msg: "{{ malachi_findings or ['All copies contain the expected records.'] }}"
  vars:
    malachi_findings: >-
      {{ malachi_result.answer.segments | map(attribute='segment')
       | zip(malachi_result.answer.segments | map(attribute='verdict')) | map('join', ': ') }}
