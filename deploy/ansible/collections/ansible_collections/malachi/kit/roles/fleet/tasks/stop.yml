---
- name: Stop the node, leaving a marker in case this run is interrupted
  ansible.builtin.shell: install -D -m 0600 /dev/null {{ malachi_work_dir | quote }}/run/stopped && {{ malachi_stop }}
  changed_when: true
