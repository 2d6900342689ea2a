---
- name: See what can be mended
  ansible.builtin.include_tasks: mend.yml
  vars:
    malachi_previews: true

- name: Leave a node alone where mending it would be refused
  ansible.builtin.assert:
    that: not malachi_mended.answer.over_limit
    quiet: true
    fail_msg: >-
      {{ malachi_mended.copies }} copies are to be mended. Is the right volume mounted? If that is meant, set
      malachi_max_mend.

- name: Leave a node alone where a restart would lose records
  ansible.builtin.include_tasks: keep-up.yml
  when: malachi_doubtful | length > 0
  vars:
    malachi_doubtful: >-
      {{ malachi_mended.answer.segments | map(attribute='copies') | flatten
       | selectattr('outcome', 'in', ['incomplete', 'conflict', 'failed']) | map(attribute='directory') }}

- name: Leave a node alone where a restart would cost records of an active segment
  ansible.builtin.assert:
    that: not malachi_risks
    quiet: true
    fail_msg: >-
      not restarted, for {{ malachi_risks | join('; ') }}. Stop all nodes, and level the copies
  when: malachi_runs or malachi_was_stopped

- name: Remember which copies have to be mended before the node leads them again
  ansible.builtin.set_fact:
    malachi_must_mend: >-
      {{ malachi_compared.answer | malachi.kit.led_by(malachi_node)
       | intersect(malachi_mendable) }}
