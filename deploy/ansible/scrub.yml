---
# Installs a timer on every host that verifies its sealed files.
- name: Install the scrub
  hosts: malachi
  gather_facts: false
  tasks:
    - name: Install
      ansible.builtin.import_role: { name: malachi.kit.fleet, tasks_from: scrub }
