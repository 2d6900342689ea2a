---
malachi_scratch: '{{ hostvars.localhost.malachi_scratch_made.path }}'

# The path of the fetched metadata, and the hosts that have a snapshot, sorted oldest first.
malachi_metadata_of_hosts: ["{{ malachi_scratch ~ '/metadata.json' }}"]
malachi_metadata_keepers: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('malachi_metadata_found.stat.exists')
   | sort(attribute='malachi_metadata_found.stat.mtime') | map(attribute='inventory_hostname') }}
# The host whose snapshot is used. A node that is cut off can keep saving old metadata, so the latest seal decides.
# Only the last 15 minutes count, because the latest seal of an older snapshot may have expired since.
malachi_metadata_source: >-
  {{ malachi_metadata_keepers | map('extract', hostvars)
   | selectattr('malachi_metadata_found.stat.mtime', 'ge',
     hostvars[malachi_metadata_keepers | last].malachi_metadata_found.stat.mtime - 15 * 60)
   | sort(attribute='malachi_metadata_last_seal.stdout') | map(attribute='inventory_hostname') | last }}

# The kind of secret that the metadata service uses, which is also the suffix of its file.
malachi_metadata_login: "{{ 'token' if malachi_metadata_token else 'password' if malachi_metadata_password else 'none' }}"

# Hosts that returned an inventory, and hosts that did not.
malachi_seen: >-
  {{ groups.malachi | map('extract', hostvars) | selectattr('malachi_inventory.exit_code', 'defined')
   | selectattr('malachi_inventory.exit_code', 'lt', 2) | map(attribute='inventory_hostname') }}
malachi_unseen: '{{ groups.malachi | difference(malachi_seen) }}'
malachi_inventories: "{{ malachi_seen | map('regex_replace', '^(.+)$', malachi_scratch ~ '/\\1.json') }}"
# Hosts whose node was stopped outside these playbooks. A node left stopped by an earlier run does
# not count, because it is restarted before any other node is stopped.
malachi_off: >-
  {{ malachi_seen | map('extract', hostvars) | rejectattr('malachi_state.stdout_lines', 'contains', 'running')
   | rejectattr('malachi_state.stdout_lines', 'contains', 'stopped') | map(attribute='inventory_hostname') }}
# Hosts whose node is running and has no stop marker.
malachi_steady: >-
  {{ malachi_seen | map('extract', hostvars) | selectattr('malachi_state.stdout_lines', 'contains', 'running')
   | rejectattr('malachi_state.stdout_lines', 'contains', 'stopped') | map(attribute='inventory_hostname') }}

malachi_runs: "{{ 'running' in malachi_state.stdout_lines }}"
malachi_was_stopped: "{{ 'stopped' in malachi_state.stdout_lines }}"

# A single name, as from "-e malachi_trust_metadata=NAME", counts as a list.
malachi_trusted: '{{ [malachi_trust_metadata] | flatten | select }}'
malachi_plan_options:
  metadata: '{{ malachi_metadata }}'
  inventory: '{{ malachi_inventories }}'
  down: "{{ (malachi_unseen + malachi_off) | map('extract', hostvars, 'malachi_node') }}"
  trust-metadata: '{{ malachi_trusted }}'
  batch-size: 1000000
malachi_widest_plan: '{{ malachi_partial_plan.answer | default(malachi_plan.answer) }}'
malachi_undecided: '{{ malachi_widest_plan | malachi.kit.undecided_by_size }}'

# The segments whose seal a majority exceeds, or may exceed, and that no host may change. Their replicas are neither
# stopped nor started, because the server truncates the records once all replicas run.
malachi_withheld: '{{ malachi_exceeded | default({}) | malachi.kit.withheld }}'
malachi_own_withheld: '{{ malachi_exceeded | default({}) | malachi.kit.withheld(malachi_node) }}'
# After a failure, the records beyond a confirmed seal may not be in the quarantine yet.
malachi_at_risk: >-
  {{ malachi_own_withheld + (malachi_actions | map(attribute='segment') | intersect(malachi_exceeded | list)
   if malachi_failure is defined else []) }}
malachi_all_exceeded: >-
  {{ groups.malachi | map('extract', hostvars) | selectattr('malachi_exceeded', 'defined')
   | map(attribute='malachi_exceeded') | combine }}
malachi_losses: >-
  {{ malachi_all_exceeded | malachi.kit.confirmed_losses(groups.malachi | map('extract', hostvars)
   | selectattr('malachi_backups', 'defined') | map(attribute='malachi_backups') | flatten) }}

malachi_actions: >-
  {{ (malachi_plan.answer.actions + malachi_plan.answer.stray_actions | default([]))
   | selectattr('replica', 'eq', malachi_node) | rejectattr('segment', 'in', malachi_withheld) }}
# The last play reports the errors and the rolled segments of the plan, so no host repeats them.
malachi_own_batch: >-
  {{ malachi_plan.answer | combine({'actions': malachi_actions, 'stray_actions': [], 'errors': [], 'rolled_segments': []}) }}
malachi_settle_options:
  plan: plan.json
  node: '{{ malachi_node }}={{ malachi_log_root }}'
  quarantine: '{{ malachi_work_dir }}/quarantine'
  trust-metadata: '{{ malachi_trusted }}'
  assume-stopped: '{{ malachi_assume_stopped | bool }}'

# A node must stay running if it shares a segment with a node that is down. Interrupted hosts are
# resumed together, so a running node is among them only if all other nodes are steady.
malachi_turn: >-
  {{ 'idle' if malachi_failure is defined
  else 'interrupted' if malachi_was_stopped
    and (not malachi_runs or groups.malachi | difference(malachi_steady) == [inventory_hostname])
  else 'idle' if not malachi_actions and not malachi_half_repaired and malachi_repair_result.copies | default(0) == 0
    and not (ansible_check_mode and malachi_needed | default([]))
  else 'held_back' if malachi_runs and malachi_node in malachi_plan.answer.keep_up | default([])
  else 'due' }}

# The ranges that this host exports, the ranges that it needs, and its segments with findings.
malachi_given: "{{ malachi_compared.answer.pieces | selectattr('from', 'eq', malachi_node) }}"
malachi_needed: >-
  {{ malachi_compared.answer.pieces | selectattr('for', 'eq', malachi_node) | rejectattr('segment', 'in', malachi_withheld) }}
malachi_suspects: >-
  {{ malachi_compared.answer.segments | default([]) | rejectattr('unlisted') | selectattr('copies', 'contains', malachi_node)
   | map(attribute='segment') | difference(malachi_half_settled + malachi_withheld) }}
# On its own, a host removes no record beyond a seal. The controller has read the other replicas of these segments, and
# has withheld those that a majority exceeds.
malachi_overrun_peers: '{{ malachi_compared.answer | malachi.kit.overruns_to_repair(malachi_node) }}'
malachi_minority_overruns: '{{ malachi_overrun_peers | list | intersect(malachi_suspects) | difference(malachi_trusted) }}'
malachi_cleared_overruns: >-
  {{ malachi_minority_overruns | difference(malachi_seal_check.answer.errors | default([]) | map(attribute='path')) }}
malachi_donors: "{{ malachi_needed | map(attribute='segment') | unique | intersect(malachi_suspects) }}"

# From this host's latest repair or dry run: the repaired segments and the remaining restart risks.
malachi_repairable: '{{ malachi_repair_result.answer | default({}) | malachi.kit.repaired_on(malachi_node) }}'
malachi_risks: '{{ malachi_compared.answer | malachi.kit.restart_risks(malachi_repair_result.answer, malachi_node) }}'

# Copies with an interrupted operation. The plan already covers interrupted settles. An interrupted
# repair needs separate handling if its copy looks intact and so is not in malachi_suspects.
malachi_half_settled: >-
  {{ malachi_inventory.unfinished | selectattr('unfinished', 'eq', 'settle') | map(attribute='segment') }}
malachi_half_repaired: >-
  {{ malachi_inventory.unfinished | selectattr('unfinished', 'eq', 'repair') | map(attribute='segment')
   | difference(malachi_suspects + malachi_withheld) }}

# Hosts may share malachi_work_dir, so each node has its own directory for everything but the
# quarantine, whose entries are named after their node.
malachi_run_dir: '{{ malachi_work_dir }}/run-{{ malachi_node }}'
malachi_stop_marker: '{{ malachi_run_dir }}/stopped'
malachi_pieces_dir: '{{ malachi_run_dir }}/{{ malachi_scratch | basename }}'
# What to remove after a host's turn. A node that is down keeps its stop marker.
malachi_leftovers: '{{ malachi_pieces_dir if malachi_is_down | default(false) else malachi_run_dir }}'
# Collection 1.2.0 and earlier used this directory for every node. Its stop marker names no node.
malachi_legacy_run_dir: '{{ malachi_work_dir }}/run'

# Hosts whose node failed to restart.
malachi_left_down: >-
  {{ groups.malachi | map('extract', hostvars) | selectattr('malachi_is_down', 'defined')
   | map(attribute='inventory_hostname') }}
# Hosts that failed or were skipped. Each has the reason in malachi_failure.
malachi_failures: >-
  {{ groups.malachi | map('extract', hostvars) | selectattr('malachi_failure', 'defined')
   | map(attribute='inventory_hostname') }}

# The latest comparison, for tasks that run on the controller.
malachi_result: "{{ (malachi_seen | map('extract', hostvars) | first | default({})).malachi_compared | default({}) }}"
malachi_running_nodes: >-
  {{ malachi_seen | difference(malachi_off + malachi_failures) | map('extract', hostvars, 'malachi_node') }}
malachi_moving: >-
  {{ malachi_result.answer | default({}) | malachi.kit.in_motion(malachi_running_nodes, malachi_first_findings | default([])) }}
malachi_judges_copies: '{{ malachi_expects_all_sound | default(false) and not ansible_check_mode }}'
malachi_unsound: >-
  {{ malachi_result.answer.segments | default([]) | rejectattr('segment', 'in', malachi_moving) if malachi_judges_copies else [] }}

# The findings that the list of differing segments does not show.
malachi_batch: '{{ hostvars[malachi_seen | first].malachi_plan.answer | default({}) if malachi_seen else {} }}'
malachi_settlements: >-
  {{ malachi_seen | map('extract', hostvars) | selectattr('malachi_settled.answer', 'defined')
   | map(attribute='malachi_settled.answer') }}
malachi_problems: >-
  {{ malachi_result.answer | malachi.kit.comparison_problems(malachi_batch) if malachi_result and malachi_expects_all_sound | default(false)
  else malachi_batch | malachi.kit.settle_problems(malachi_settlements) if malachi_batch and malachi_expects_all_settled | default(false)
  else [] }}
