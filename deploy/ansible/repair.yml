---
# Brings damaged, short and missing copies to what their segments should hold, from what is whole on any host, and settles
# the others. First: ansible-playbook -i hosts.yml repair.yml --check --diff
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
  vars:
    malachi_reads_records: true
  tasks:
    - name: Look
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: look }
    - name: Compare
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: compare }
    - name: Plan
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: plan }
    - name: Exchange what is whole
      ansible.builtin.include_role: { name: malachi.kit.fleet, tasks_from: exchange }
    - name: Take turns
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: take-turns }

- name: Finish what a run that was cut short has begun
  hosts: "{{ 'malachi_begun' if 'malachi_begun' in groups else 'malachi:!malachi' }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Mend
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: mend-host }

- name: Mend one host at a time
  hosts: "{{ 'malachi_due' if 'malachi_due' in groups else 'malachi:!malachi' }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Mend
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: mend-host }

- name: Look again at the hosts that were changed, and compare
  hosts: "{{ 'malachi' if ['malachi_begun', 'malachi_due'] | select('in', groups) else 'malachi:!malachi' }}"
  gather_facts: false
  vars:
    malachi_reads_records: true
    malachi_changed: '{{ groups.malachi_begun | default([]) + groups.malachi_due | default([]) }}'
  tasks:
    - name: Look
      ansible.builtin.include_role: { name: malachi.kit.fleet, tasks_from: inventory }
      when: inventory_hostname in malachi_changed and not ansible_check_mode
    - name: Compare
      ansible.builtin.include_role: { name: malachi.kit.fleet, tasks_from: compare }
      when: not ansible_check_mode

- name: Tell how it ended
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    malachi_expects_all_sound: true
  tasks:
    - name: Conclude
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: conclude }
