---
- name: Tell what would be done
  ansible.builtin.debug:
    msg: >-
      {{ 'The node would be stopped' if malachi_runs else 'The node is stopped already' }}, to mend copies of
      {{ malachi_due_segments | join(', ') }}.
  vars:
    malachi_due_segments: >-
      {{ (malachi_needed | default([]) + malachi_actions) | map(attribute='segment') | list
       | union(malachi_mendable)
       | union(malachi_half_mended) | unique | sort }}
  when: ansible_check_mode
  changed_when: true

# One that has not come up again may be the second replica of a segment that is down.
- name: Mend and settle while the node is stopped
  when: malachi_left_down | difference([inventory_hostname]) | length == 0
  block:
    - name: Stop the node
      ansible.builtin.include_tasks: stop.yml
      when: malachi_runs and not ansible_check_mode

    - name: Finish what was cut short
      ansible.builtin.include_tasks: finish.yml
      when: malachi_half_mended | length > 0

    - name: Mend
      ansible.builtin.include_tasks: mend.yml
      when: malachi_mended.copies | default(0) > 0

    - name: Settle
      ansible.builtin.import_tasks: settle.yml

    - name: Plan anew, once, where copies are not as they were planned
      ansible.builtin.include_tasks: settle-anew.yml
      when: malachi_settled.stale
  # The hosts behind it have their turn all the same; how the run ended is told at the end.
  rescue:
    - name: Remember why it failed
      ansible.builtin.set_fact:
        malachi_failure: "{{ ansible_failed_result.msg | default('a task failed') }}"
  always:
    - name: Start the node again
      when: (malachi_runs or malachi_was_stopped) and not ansible_check_mode
      block:
        # While it is down, the followers seal the segment with all that they have.
        - name: Keep it down where it would lead with a copy that was not mended
          ansible.builtin.assert:
            that: malachi_mended.answer.applied | default(false) and not malachi_risks
            quiet: true
            fail_msg: >-
              it would lead {{ malachi_must_mend | join(', ') }} with a copy that is not mended. Do not start it: run this again
          when: malachi_must_mend | default([]) | length > 0

        - name: Start it, and wait for it
          ansible.builtin.include_tasks: start.yml
      rescue:
        - name: Remember that it is down
          ansible.builtin.set_fact:
            malachi_is_down: true
            malachi_failure: >-
              {{ ([malachi_failure] if malachi_failure is defined else [])
               | union(['its node did not start again: ' ~ ansible_failed_result.msg | default('it is not ready')])
               | join('; ') }}

    - name: Remove the pieces, and forget that it was stopped if it runs
      ansible.builtin.file:
        path: '{{ malachi_pieces_dir if malachi_is_down | default(false) else malachi_work_dir ~ "/run" }}'
        state: absent
      diff: false
