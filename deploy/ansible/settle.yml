---
# Truncates overrun copies to their sealed length.
# Preview first: ansible-playbook -i hosts.yml settle.yml --check --diff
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
  tasks:
    - name: Inspect the host
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: inspect-host }
    - name: Plan
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: plan }
    - name: Check that the node can restart safely
      block:
        - name: Read the files
          ansible.builtin.include_role: { name: malachi.kit.fleet, tasks_from: preview-restart }
          when: malachi_reads_before_restart | bool and malachi_turn in ['interrupted', 'due']
        - name: Check the log directory and the Raft state
          ansible.builtin.include_role: { name: malachi.kit.fleet, tasks_from: check-restart }
          when: malachi_turn in ['interrupted', 'due'] and (malachi_runs or malachi_was_stopped)
      rescue:
        - name: Skip the node
          ansible.builtin.include_role: { name: malachi.kit.fleet, tasks_from: skip-node }
    - name: Schedule the hosts
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: schedule-hosts }

- name: Resume an interrupted run
  hosts: "{{ 'malachi_interrupted' if 'malachi_interrupted' in groups else 'malachi:!malachi' }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Settle
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: repair-host }

- name: Settle one host at a time
  hosts: "{{ 'malachi_due' if 'malachi_due' in groups else 'malachi:!malachi' }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Settle
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: repair-host }

- name: Report the result
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    malachi_expects_all_settled: true
  tasks:
    - name: Clean up and summarize
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: conclude }
