---
- name: Show the planned changes
  ansible.builtin.debug:
    msg: >-
      {{ 'The node would be stopped' if malachi_runs else 'The node would stay stopped' }} to repair copies of
      {{ malachi_due_segments | join(', ') }}.
  vars:
    malachi_due_segments: >-
      {{ (malachi_needed | default([]) + malachi_actions) | map(attribute='segment') | list
       | union(malachi_repairable)
       | union(malachi_half_repaired) | unique | sort }}
  when: ansible_check_mode
  changed_when: true

# Skip this host if another node failed to restart, since the two may share a segment. A node that
# an earlier run left stopped is still resumed.
- name: Repair and settle while the node is stopped
  when: malachi_left_down | difference([inventory_hostname]) | length == 0 or (malachi_was_stopped and not malachi_runs)
  block:
    - name: Stop the node
      ansible.builtin.include_tasks: stop.yml
      when: malachi_runs and not ansible_check_mode

    - name: Resume interrupted repairs
      ansible.builtin.include_tasks: finish.yml
      when: malachi_half_repaired | length > 0

    - name: Repair
      ansible.builtin.include_tasks: repair.yml
      when: malachi_repair_result.copies | default(0) > 0

    - name: Settle
      ansible.builtin.import_tasks: settle.yml

    - name: Replan once if copies changed after planning
      ansible.builtin.include_tasks: replan-and-settle.yml
      when: malachi_settled.stale
  # Continue with the remaining hosts. Failures are reported at the end of the run.
  rescue:
    - name: Record the failure
      ansible.builtin.set_fact:
        malachi_failure: "{{ ansible_failed_result.msg | default('a task failed') }}"
  always:
    - name: Start the node again
      when: (malachi_runs or malachi_was_stopped) and not ansible_check_mode
      block:
        # While the primary is down, the followers seal the segment with all of their records.
        - name: Keep the node stopped if it is the primary for an unrepaired copy
          ansible.builtin.assert:
            that: malachi_repair_result.answer.applied | default(false) and not malachi_risks
            quiet: true
            fail_msg: >-
              the node is the primary for {{ malachi_must_repair | join(', ') }} and its copy is not repaired.
              Do not start the node. Run this playbook again
          when: malachi_must_repair | default([]) | length > 0

        # Once all replicas run, the server truncates the records beyond a seal without a backup.
        - name: Keep the node stopped while its start could remove acknowledged records
          ansible.builtin.assert:
            that: not malachi_at_risk
            quiet: true
            fail_msg: >-
              the server could truncate {{ malachi_at_risk | join(', ') }} without a backup.
              Do not start the node. Run this playbook again
          when: malachi_exceeded | default({}) | length > 0

        - name: Start the node and wait until it is ready
          ansible.builtin.include_tasks: start.yml
      rescue:
        - name: Record that the node is down
          ansible.builtin.set_fact:
            malachi_is_down: true
            malachi_failure: >-
              {{ ([malachi_failure] if malachi_failure is defined else [])
               | union(['the node did not restart: ' ~ ansible_failed_result.msg | default('it is not ready')])
               | join('; ') }}

    - name: Remove the received ranges, and the stop marker unless the node failed to restart
      ansible.builtin.file:
        path: '{{ malachi_leftovers }}'
        state: absent
      diff: false
