---
- name: Refresh the inventory
  ansible.builtin.include_tasks: inventory.yml
  vars:
    malachi_reads_records: false

- name: Plan again
  ansible.builtin.import_tasks: plan.yml

- name: Settle again
  ansible.builtin.import_tasks: settle.yml
  vars:
    malachi_last_try: true
