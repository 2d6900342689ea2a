---
- name: Check whether the node is running or was stopped by an interrupted run
  ansible.builtin.shell: |
    ({{ malachi_is_running }}) >/dev/null 2>&1 && echo running
    test ! -e {{ malachi_stop_marker | quote }} && test ! -e {{ malachi_legacy_run_dir | quote }}/stopped || echo stopped
    test ! -e {{ malachi_legacy_run_dir | quote }} || echo legacy
  register: malachi_state
  check_mode: false
  changed_when: false

- name: Fetch the metadata from the hosts
  ansible.builtin.include_tasks: fetch-metadata-snapshot.yml
  when: malachi_metadata == malachi_metadata_of_hosts

- name: Take the inventory
  ansible.builtin.import_tasks: inventory.yml
