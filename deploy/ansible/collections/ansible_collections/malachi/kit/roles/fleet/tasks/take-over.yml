---
# The legacy stop marker can belong to any node whose host sees it.
- name: Replace the legacy run directory
  when: "'legacy' in malachi_state.stdout_lines"
  block:
    - name: Give the node its own stop marker
      ansible.builtin.command: install -D -m 0600 /dev/null {{ malachi_stop_marker | quote }}
      when: malachi_was_stopped
      changed_when: true

    - name: Remove the legacy run directory, unless its marker may belong to a host that did not respond
      ansible.builtin.file:
        path: '{{ malachi_legacy_run_dir }}'
        state: absent
      # If one host sees no marker, the directory is not shared or has none.
      when: groups.malachi is subset(ansible_play_hosts) or malachi_states | reject('contains', 'stopped') | length > 0
      vars:
        malachi_states: "{{ ansible_play_hosts | map('extract', hostvars, ['malachi_state', 'stdout_lines']) }}"
      # Concurrent removals of one directory fail.
      throttle: 1
      diff: false

# The interrupted run may have started this node, so it must be ready before another node is stopped.
- name: Release a running node that is not resumed
  when: malachi_was_stopped and malachi_runs and malachi_turn != 'interrupted'
  block:
    - name: Wait until the node is ready, unless a stopped node accounts for the legacy marker
      ansible.builtin.include_tasks: wait-until-ready.yml
      when: "'legacy' not in malachi_state.stdout_lines or malachi_stopped | length == 0"
      vars:
        malachi_stopped: >-
          {{ malachi_seen | map('extract', hostvars, ['malachi_state', 'stdout_lines'])
           | select('contains', 'stopped') | reject('contains', 'running') }}

    - name: Remove the stop marker, and its directory unless this run has stored ranges there
      ansible.builtin.file:
        path: '{{ malachi_stop_marker if malachi_needed | default([]) else malachi_run_dir }}'
        state: absent
      diff: false
  rescue:
    - name: Record that the node is down
      ansible.builtin.set_fact:
        malachi_is_down: true
        malachi_failure: the node is not ready after an interrupted run
