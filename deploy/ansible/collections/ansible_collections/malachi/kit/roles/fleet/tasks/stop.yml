---
- name: Stop the node, leaving a marker in case this run is interrupted
  ansible.builtin.shell: install -D -m 0600 /dev/null {{ malachi_stop_marker | quote }} && {{ malachi_stop }}
  changed_when: true
