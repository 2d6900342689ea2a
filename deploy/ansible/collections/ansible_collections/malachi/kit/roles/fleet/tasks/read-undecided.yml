---
- name: Take the inventory again, with the records of the undecided segments
  ansible.builtin.include_tasks: inventory.yml
  vars:
    malachi_reads_records: false
    malachi_records_of: '{{ malachi_undecided }}'

- name: Plan again
  ansible.builtin.import_tasks: plan-overrun.yml
