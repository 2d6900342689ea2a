---
# Brings copies that hold more than their seal down to it. First: ansible-playbook -i hosts.yml settle.yml --check --diff
- name: Prepare
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Prepare
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: prepare }

- name: Look at every host, and plan
  hosts: malachi
  gather_facts: false
  tasks:
    - name: Look
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: look }
    - name: Plan
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: plan }
    - name: See whether they can be restarted
      block:
        - name: Read the files
          ansible.builtin.include_role: { name: malachi.kit.fleet, tasks_from: see-restart }
          when: malachi_reads_before_restart | bool and malachi_turn in ['begun', 'due']
      rescue:
        - name: Leave the node alone
          ansible.builtin.include_role: { name: malachi.kit.fleet, tasks_from: leave-alone }
    - name: Take turns
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: take-turns }

- name: Finish what a run that was cut short has begun
  hosts: "{{ 'malachi_begun' if 'malachi_begun' in groups else 'malachi:!malachi' }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Settle
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: mend-host }

- name: Settle one host at a time
  hosts: "{{ 'malachi_due' if 'malachi_due' in groups else 'malachi:!malachi' }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Settle
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: mend-host }

- name: Tell how it ended
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Conclude
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: conclude }
