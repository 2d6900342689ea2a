---
# Saves regular metadata snapshots on every host, for use when the cluster is down.
- name: Install the metadata snapshot service
  hosts: malachi
  gather_facts: false
  tasks:
    - name: Install
      ansible.builtin.import_role:
        { name: malachi.kit.fleet, tasks_from: install-metadata-snapshots }
