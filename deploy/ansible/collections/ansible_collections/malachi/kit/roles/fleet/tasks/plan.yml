---
- name: Plan
  ansible.builtin.import_tasks: plan-overrun.yml

- name: Read the records where sizes cannot decide
  ansible.builtin.include_tasks: read-undecided.yml
  when: malachi_undecided | length > 0

# The earlier findings stay, because the other replicas are no majority once the first one is settled.
- name: Record the seals that a majority exceeds
  ansible.builtin.set_fact:
    malachi_exceeded: >-
      {{ malachi_exceeded | default({})
       | combine(malachi_plan.answer | malachi.kit.exceeded_seals(malachi_widest_plan, malachi_trusted)) }}
