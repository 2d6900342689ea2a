---
# The plan examines only the segments that have an oversized copy. A copy that has lost a file is smaller, but it
# can still have records beyond the seal, and a repair would remove them.
- name: Check the seals of the segments to repair
  malachi.kit.run:
    program: '{{ malachi_controller_program }}'
    command: diagnose
    options:
      metadata: '{{ malachi_metadata }}'
      inventory: '{{ malachi_inventories }}'
  register: malachi_seal_diagnosis
  failed_when: malachi_seal_diagnosis.answer.segments is not defined
  delegate_to: localhost
  run_once: true

- name: Record the further seals that a majority exceeds
  ansible.builtin.set_fact:
    malachi_exceeded: >-
      {{ malachi_seal_diagnosis.answer | malachi.kit.diagnosed_seals(malachi_compared.answer, malachi_trusted)
       | combine(malachi_exceeded) }}
  when: malachi_seal_diagnosis.answer.exceeded_seals is defined
