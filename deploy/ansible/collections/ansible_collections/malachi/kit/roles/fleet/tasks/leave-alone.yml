---
# The host stays in the play: if all had failed, Ansible would end before anything is tidied up or told.
- name: Remember why the node is left alone
  ansible.builtin.set_fact:
    malachi_failure: "{{ ansible_failed_result.msg | default('a task failed') }}"

- name: Remember that it stays down, where an earlier run has stopped it
  ansible.builtin.set_fact:
    malachi_is_down: true
  when: malachi_was_stopped and not malachi_runs
