---
# Repairs corrupt, short and missing copies using intact records from any host, and settles overruns.
# Preview first: ansible-playbook -i hosts.yml repair.yml --check --diff
- name: Prepare
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Prepare
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: prepare }

- name: Inspect every host and plan
  hosts: malachi
  gather_facts: false
  vars:
    malachi_reads_records: true
  tasks:
    - name: Inspect the host
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: inspect-host }
    - name: Compare
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: compare }
    - name: Plan
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: plan }
    - name: Transfer intact records between hosts
      ansible.builtin.include_role: { name: malachi.kit.fleet, tasks_from: exchange }
    - name: Schedule the hosts
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: schedule-hosts }

- name: Resume an interrupted run
  hosts: "{{ 'malachi_interrupted' if 'malachi_interrupted' in groups else 'malachi:!malachi' }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Repair
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: repair-host }

- name: Repair one host at a time
  hosts: "{{ 'malachi_due' if 'malachi_due' in groups else 'malachi:!malachi' }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Repair
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: repair-host }

- name: Verify the modified hosts
  hosts: "{{ 'malachi' if ['malachi_interrupted', 'malachi_due'] | select('in', groups) else 'malachi:!malachi' }}"
  gather_facts: false
  vars:
    malachi_reads_records: true
    malachi_changed: '{{ groups.malachi_interrupted | default([]) + groups.malachi_due | default([]) }}'
  tasks:
    - name: Inspect the host
      ansible.builtin.include_role: { name: malachi.kit.fleet, tasks_from: inventory }
      when: inventory_hostname in malachi_changed and not ansible_check_mode
    - name: Compare
      ansible.builtin.include_role: { name: malachi.kit.fleet, tasks_from: compare }
      when: not ansible_check_mode

- name: Report the result
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    malachi_expects_all_sound: true
  tasks:
    - name: Clean up and summarize
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: conclude }
