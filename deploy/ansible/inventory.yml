---
# Takes an inventory of every host and compares the copies. Changes nothing on the hosts.
- name: Prepare
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Prepare
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: prepare }

- name: Inspect every host and compare
  hosts: malachi
  gather_facts: false
  vars:
    malachi_reads_records: true
  tasks:
    - name: Inspect the host
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: inspect-host }
    - name: Compare
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: compare }

- name: Report
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Report
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: report }
    - name: Clean up and summarize
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: conclude }
