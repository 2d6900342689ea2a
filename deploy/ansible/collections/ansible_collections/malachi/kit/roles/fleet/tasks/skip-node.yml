---
# Keep the host in the play. If every host failed, Ansible would exit before cleanup and reporting.
- name: Record why the node is skipped
  ansible.builtin.set_fact:
    malachi_failure: "{{ ansible_failed_result.msg | default('a task failed') }}"

- name: Record that the node is still down after an earlier run
  ansible.builtin.set_fact:
    malachi_is_down: true
  when: malachi_was_stopped and not malachi_runs
