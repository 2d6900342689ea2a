groups:
  - name: malachi-scrub
    rules:
      - alert: MalachiScrubFinding
        expr: sum by (node, kind, instance, job) (malachi_scrub_findings{kind!="short"}) > 0
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} open findings of kind {{ $labels.kind }} in the sealed files of {{ $labels.node }}'
          description: 'Run "malachi scrub" with the state file of this node to list the affected files. Run "malachi explain {{ $labels.kind }}" for the next steps.'
      - alert: MalachiScrubShort
        expr: malachi_scrub_findings{kind="short"} > 0
        for: 6h
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} sealed copies of {{ $labels.node }} are missing records and have not been backfilled'
          description: 'The node should backfill them from other replicas. Run "malachi compare" to see which replicas have the records.'
      - alert: MalachiScrubFailed
        expr: malachi_scrub_last_run_exit_code > 1 and malachi_scrub_last_run_exit_code != 143
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: 'The scrub of {{ $labels.node }} is failing with exit code {{ $value }}'
          description: 'Some files could not be read. Check the journal of the scrub unit for their paths.'
      - alert: MalachiScrubOverdue
        expr: time() - malachi_scrub_last_success_timestamp_seconds > 2 * 86400
        labels:
          severity: warning
        annotations:
          summary: 'No scrub of {{ $labels.node }} has succeeded for {{ $value | humanizeDuration }}'
          description: 'Check the scrub timer and the journal of the scrub unit.'
      - alert: MalachiScrubNeverSucceeded
        expr: malachi_scrub_last_run_timestamp_seconds unless on (node, instance, job) malachi_scrub_last_success_timestamp_seconds
        for: 2d
        labels:
          severity: warning
        annotations:
          summary: 'No successful scrub of {{ $labels.node }} has been recorded'
          description: 'Check the journal of the scrub unit.'
      - alert: MalachiScrubTooSlow
        expr: time() - malachi_scrub_oldest_check_timestamp_seconds > malachi_scrub_goal_seconds
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: 'A sealed file of {{ $labels.node }} was last checked {{ $value | humanizeDuration }} ago'
          description: 'Raise --max-rate or --max-time, or run the timer more often.'
      - alert: MalachiScrubRateTooLow
        expr: malachi_scrub_pass_estimate_seconds > malachi_scrub_goal_seconds
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: 'At the current rate, a full scrub of {{ $labels.node }} takes {{ $value | humanizeDuration }}'
          description: 'The scrub cannot meet its goal even if it runs continuously. Raise --max-rate.'
      - alert: MalachiScrubNoFiles
        expr: malachi_scrub_known_files == 0
        for: 1h
        labels:
          severity: critical
        annotations:
          summary: 'The scrub of {{ $labels.node }} found no sealed files'
          description: 'Check that the log directory is correct and its volume is mounted.'
      - alert: MalachiScrubLeavesOut
        expr: malachi_scrub_doubtful_files > 0.2 * (malachi_scrub_known_files + malachi_scrub_doubtful_files)
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} files of {{ $labels.node }} may be sealed but are not being checked'
          description: 'Corruption in these files would go undetected. Pass the metadata for all topics with --metadata.'
      - alert: MalachiScrubClock
        expr: malachi_scrub_last_run_timestamp_seconds - time() > 3600
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: 'The last scrub of {{ $labels.node }} has a timestamp {{ $value | humanizeDuration }} in the future'
          description: 'The host clock is ahead, or no scrub has run since it was corrected. Check the clock and the scrub timer.'
      - alert: MalachiScrubMetricsStale
        expr: time() - node_textfile_mtime_seconds{file=~".*malachi-scrub.*\\.prom"} > 2 * 86400
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.file }} was last written {{ $value | humanizeDuration }} ago'
          description: 'The scrub is not running or cannot write its metrics.'
      - alert: MalachiScrubAbsent
        expr: absent(malachi_scrub_last_run_timestamp_seconds)
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: 'No host reports a scrub'
          description: 'No timer is installed, or the node exporter does not collect the directory.'
