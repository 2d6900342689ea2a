# promtool test rules malachi-scrub.test.yml
rule_files:
  - malachi-scrub.rules.yml
evaluation_interval: 1h
tests:
  - name: a healthy node raises no alerts
    interval: 1h
    input_series:
      - series: 'malachi_scrub_findings{node="n1",kind="rot"}'
        values: '0x96'
      - series: 'malachi_scrub_last_run_exit_code{node="n1"}'
        values: '0x96'
      - series: 'malachi_scrub_last_run_timestamp_seconds{node="n1"}'
        values: '0+3600x96'
      - series: 'malachi_scrub_last_success_timestamp_seconds{node="n1"}'
        values: '0+3600x96'
      - series: 'malachi_scrub_oldest_check_timestamp_seconds{node="n1"}'
        values: '0+3600x96'
      - series: 'malachi_scrub_goal_seconds{node="n1"}'
        values: '2592000x96'
      - series: 'malachi_scrub_pass_estimate_seconds{node="n1"}'
        values: '36000x96'
      - series: 'malachi_scrub_known_files{node="n1"}'
        values: '12x96'
      - series: 'malachi_scrub_doubtful_files{node="n1"}'
        values: '2x96'
      - series: 'node_textfile_mtime_seconds{file="/x/malachi-scrub-n1.prom"}'
        values: '0+3600x96'
    alert_rule_test:
      - { eval_time: 96h, alertname: MalachiScrubFinding }
      - { eval_time: 96h, alertname: MalachiScrubFailed }
      - { eval_time: 96h, alertname: MalachiScrubOverdue }
      - { eval_time: 96h, alertname: MalachiScrubNeverSucceeded }
      - { eval_time: 96h, alertname: MalachiScrubTooSlow }
      - { eval_time: 96h, alertname: MalachiScrubRateTooLow }
      - { eval_time: 96h, alertname: MalachiScrubNoFiles }
      - { eval_time: 96h, alertname: MalachiScrubLeavesOut }
      - { eval_time: 96h, alertname: MalachiScrubClock }
      - { eval_time: 96h, alertname: MalachiScrubMetricsStale }
      - { eval_time: 96h, alertname: MalachiScrubAbsent }
  - name: a finding alerts immediately
    interval: 1h
    input_series:
      - series: 'malachi_scrub_findings{node="n1",kind="rot"}'
        values: '0 2'
    alert_rule_test:
      - { eval_time: 0h, alertname: MalachiScrubFinding }
      - eval_time: 1h
        alertname: MalachiScrubFinding
        exp_alerts:
          - exp_labels: { node: n1, kind: rot, severity: critical }
            exp_annotations:
              summary: '2 open findings of kind rot in the sealed files of n1'
              description: 'Run "malachi scrub" with the state file of this node to list the affected files. Run "malachi explain rot" for the next steps.'
  - name: a short copy alerts if it is not backfilled
    interval: 1h
    input_series:
      - series: 'malachi_scrub_findings{node="n1",kind="short"}'
        values: '0 1x12'
    alert_rule_test:
      - { eval_time: 12h, alertname: MalachiScrubFinding }
      - { eval_time: 6h, alertname: MalachiScrubShort }
      - eval_time: 7h
        alertname: MalachiScrubShort
        exp_alerts:
          - exp_labels: { node: n1, kind: short, severity: warning }
            exp_annotations:
              summary: '1 sealed copies of n1 are missing records and have not been backfilled'
              description: 'The node should backfill them from other replicas. Run "malachi compare" to see which replicas have the records.'
  - name: a scrub that never succeeds
    interval: 1h
    input_series:
      - series: 'malachi_scrub_last_run_exit_code{node="n1"}'
        values: '3x96'
      - series: 'malachi_scrub_last_run_timestamp_seconds{node="n1"}'
        values: '0+3600x96'
      - series: 'malachi_scrub_goal_seconds{node="n1"}'
        values: '86400x96'
      - series: 'malachi_scrub_oldest_check_timestamp_seconds{node="n1"}'
        values: '0x96'
      - series: 'malachi_scrub_pass_estimate_seconds{node="n1"}'
        values: '172800x96'
      - series: 'malachi_scrub_known_files{node="n1"}'
        values: '0x96'
    alert_rule_test:
      - eval_time: 3h
        alertname: MalachiScrubFailed
        exp_alerts:
          - exp_labels: { node: n1, severity: warning }
            exp_annotations:
              summary: 'The scrub of n1 is failing with exit code 3'
              description: 'Some files could not be read. Check the journal of the scrub unit for their paths.'
      - eval_time: 50h
        alertname: MalachiScrubNeverSucceeded
        exp_alerts:
          - exp_labels: { node: n1, severity: warning }
            exp_annotations:
              summary: 'No successful scrub of n1 has been recorded'
              description: 'Check the journal of the scrub unit.'
      - eval_time: 50h
        alertname: MalachiScrubTooSlow
        exp_alerts:
          - exp_labels: { node: n1, severity: warning }
            exp_annotations:
              summary: 'A sealed file of n1 was last checked 2d 2h 0m 0s ago'
              description: 'Raise --max-rate or --max-time, or run the timer more often.'
      - eval_time: 25h
        alertname: MalachiScrubRateTooLow
        exp_alerts:
          - exp_labels: { node: n1, severity: warning }
            exp_annotations:
              summary: 'At the current rate, a full scrub of n1 takes 2d 0h 0m 0s'
              description: 'The scrub cannot meet its goal even if it runs continuously. Raise --max-rate.'
      - eval_time: 2h
        alertname: MalachiScrubNoFiles
        exp_alerts:
          - exp_labels: { node: n1, severity: critical }
            exp_annotations:
              summary: 'The scrub of n1 found no sealed files'
              description: 'Check that the log directory is correct and its volume is mounted.'
  - name: a scrub that skips most files
    interval: 1h
    input_series:
      - series: 'malachi_scrub_known_files{node="n1"}'
        values: '2x48'
      - series: 'malachi_scrub_doubtful_files{node="n1"}'
        values: '6x48'
    alert_rule_test:
      - eval_time: 25h
        alertname: MalachiScrubLeavesOut
        exp_alerts:
          - exp_labels: { node: n1, severity: warning }
            exp_annotations:
              summary: '6 files of n1 may be sealed but are not being checked'
              description: 'Corruption in these files would go undetected. Pass the metadata for all topics with --metadata.'
  - name: a last run with a future timestamp
    interval: 1h
    input_series:
      - series: 'malachi_scrub_last_run_timestamp_seconds{node="n1"}'
        values: '864000x48'
    alert_rule_test:
      - eval_time: 24h
        alertname: MalachiScrubClock
        exp_alerts:
          - exp_labels: { node: n1, severity: warning }
            exp_annotations:
              summary: 'The last scrub of n1 has a timestamp 9d 0h 0m 0s in the future'
              description: 'The host clock is ahead, or no scrub has run since it was corrected. Check the clock and the scrub timer.'
  - name: a node whose timer stopped
    interval: 1h
    input_series:
      - series: 'malachi_scrub_last_run_timestamp_seconds{node="n1"}'
        values: '0x96'
      - series: 'malachi_scrub_last_success_timestamp_seconds{node="n1"}'
        values: '0x96'
      - series: 'node_textfile_mtime_seconds{file="/x/malachi-scrub-n1.prom"}'
        values: '0x96'
    alert_rule_test:
      - { eval_time: 48h, alertname: MalachiScrubOverdue }
      - eval_time: 49h
        alertname: MalachiScrubOverdue
        exp_alerts:
          - exp_labels: { node: n1, severity: warning }
            exp_annotations:
              summary: 'No scrub of n1 has succeeded for 2d 1h 0m 0s'
              description: 'Check the scrub timer and the journal of the scrub unit.'
      - eval_time: 49h
        alertname: MalachiScrubMetricsStale
        exp_alerts:
          - exp_labels: { file: /x/malachi-scrub-n1.prom, severity: warning }
            exp_annotations:
              summary: '/x/malachi-scrub-n1.prom was last written 2d 1h 0m 0s ago'
              description: 'The scrub is not running or cannot write its metrics.'
  - name: no scrub anywhere
    interval: 1h
    input_series: []
    alert_rule_test:
      - eval_time: 3h
        alertname: MalachiScrubAbsent
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 'No host reports a scrub'
              description: 'No timer is installed, or the node exporter does not collect the directory.'
