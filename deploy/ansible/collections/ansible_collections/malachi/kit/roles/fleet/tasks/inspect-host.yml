---
- name: Check whether the node is running or was stopped by an interrupted run
  ansible.builtin.shell: |
    ({{ malachi_is_running }}) >/dev/null 2>&1 && echo running
    test ! -e {{ malachi_work_dir | quote }}/run/stopped || echo stopped
  register: malachi_state
  check_mode: false
  changed_when: false

- name: Fetch the metadata from the hosts
  ansible.builtin.include_tasks: fetch-metadata-snapshot.yml
  when: malachi_metadata == malachi_metadata_of_hosts

- name: Take the inventory
  ansible.builtin.import_tasks: inventory.yml
