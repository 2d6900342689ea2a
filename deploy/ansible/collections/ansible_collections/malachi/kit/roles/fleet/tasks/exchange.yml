---
- name: Remember which segments had findings before any node was restarted
  ansible.builtin.set_fact:
    malachi_first_findings: "{{ malachi_compared.answer.segments | map(attribute='segment') }}"
  delegate_to: localhost
  delegate_facts: true
  run_once: true

- name: Exchange what is whole
  block:
    - name: Give
      ansible.builtin.include_tasks: give.yml
      when: malachi_given | length > 0 and not ansible_check_mode

    - name: Receive
      ansible.builtin.include_tasks: receive.yml
      when: malachi_needed | length > 0 and not ansible_check_mode

    - name: See what can be mended
      ansible.builtin.include_tasks: preview.yml
      # A check brings no pieces, and without them a dry run would call incomplete what can be mended.
      when: malachi_suspects | length > 0 and not (ansible_check_mode and malachi_needed)
  rescue:
    - name: Leave the node alone
      ansible.builtin.include_tasks: leave-alone.yml
