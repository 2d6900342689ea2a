---
- name: Record which segments had findings before any restart
  ansible.builtin.set_fact:
    malachi_first_findings: "{{ malachi_compared.answer.segments | map(attribute='segment') }}"
  delegate_to: localhost
  delegate_facts: true
  run_once: true

- name: Check the seals of the segments to repair
  ansible.builtin.include_tasks: diagnose-seals.yml
  when: malachi_compared.answer.segments | length > 0

- name: Transfer intact records between hosts
  block:
    - name: Export ranges
      ansible.builtin.include_tasks: export-ranges.yml
      when: malachi_given | length > 0 and not ansible_check_mode

    - name: Receive ranges
      ansible.builtin.include_tasks: receive.yml
      when: malachi_needed | length > 0 and not ansible_check_mode

    - name: Preview the repair
      ansible.builtin.include_tasks: preview.yml
      # Check mode transfers nothing, so a dry run would report repairable copies as incomplete.
      when: malachi_suspects | length > 0 and not (ansible_check_mode and malachi_needed)

    - name: Check the log directory and the Raft state
      ansible.builtin.include_tasks: check-restart.yml
      when: malachi_turn in ['interrupted', 'due'] and (malachi_runs or malachi_was_stopped)
  rescue:
    - name: Skip the node
      ansible.builtin.include_tasks: skip-node.yml
