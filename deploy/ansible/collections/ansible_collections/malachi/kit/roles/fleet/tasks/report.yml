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
    msg: '{{ malachi_findings + malachi_result.answer | malachi.kit.comparison_problems({}) or [malachi_no_findings] }}'
  vars:
    malachi_no_findings: >-
      {{ 'All copies contain the expected records.' if malachi_result.answer.summary.passed
      else 'No findings, but no segment has two copies to compare.' }}
    malachi_findings: >-
      {{ malachi_result.answer.segments | map(attribute='segment')
       | zip(malachi_result.answer.segments | map(attribute='verdict')) | map('join', ': ') }}
