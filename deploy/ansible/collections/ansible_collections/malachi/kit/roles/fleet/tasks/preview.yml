---
- name: Preview the repair
  ansible.builtin.include_tasks: repair.yml
  vars:
    malachi_previews: true

- name: Verify that the repair is within the limit
  ansible.builtin.assert:
    that: not malachi_repair_result.answer.over_limit
    quiet: true
    fail_msg: >-
      {{ malachi_repair_result.copies }} copies need repair, which exceeds the limit. Check that the correct
      volume is mounted. To proceed, raise malachi_max_mend.

- name: Verify that a restart would not lose records
  ansible.builtin.include_tasks: keep-up.yml
  when: malachi_doubtful | length > 0
  vars:
    malachi_doubtful: >-
      {{ malachi_repair_result.answer.segments | map(attribute='copies') | flatten
       | selectattr('outcome', 'in', ['incomplete', 'conflict', 'failed']) | map(attribute='directory') }}

- name: Verify that a restart would not lose records from an active segment
  ansible.builtin.assert:
    that: not malachi_risks
    quiet: true
    fail_msg: >-
      not restarted because {{ malachi_risks | join('; ') }}.
      Run malachi diagnose on all volumes before you stop or start a node.
  when: malachi_runs or malachi_was_stopped

- name: Record which primary copies must be repaired before the node restarts
  ansible.builtin.set_fact:
    malachi_must_repair: >-
      {{ malachi_compared.answer | malachi.kit.led_by(malachi_node)
       | intersect(malachi_repairable) }}
