# One recording rule and the alerts of dedup-ledger. Each alert's runbook is a
# section of docs/runbook.md. severity: page wakes somebody, ticket waits for
# the morning. Tested by dedup-ledger.test.yml.
groups:
  - name: dedup-ledger
    rules:
      # Share of repeats per tenant:flow. Not to be had where metrics.scopes is 0.
      - record: dedup:repeat_ratio:15m
        expr: |
          sum by (tenant, flow) (rate(dedup_scope_messages_total{status=~"SEEN|DRIFT"}[15m]))
            / sum by (tenant, flow) (rate(dedup_scope_messages_total{status=~"NEW|SEEN|DRIFT"}[15m]))

      # The other metrics vanish with the process, so absence needs its own rule.
      - alert: DedupDown
        expr: absent(dedup_build_info{component="filter"})
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "No dedup filter is running: raw topics pile up, clean topics are silent"
          runbook: docs/runbook.md#down

      - alert: DedupStalled
        expr: max by (topic) (dedup_oldest_unprocessed_seconds) > 120
        for: 3m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.topic }}: the oldest unfiltered message is {{ $value | humanizeDuration }} old"
          runbook: docs/runbook.md#stalled

      - alert: DedupLedgerBlocked
        expr: max(dedup_ledger_blocked_seconds) > 30
        labels: {severity: page}
        annotations:
          summary: "PostgreSQL has not answered for {{ $value | humanizeDuration }}: the filter waits, nothing is dropped"
          runbook: docs/runbook.md#postgres-down

      # To go on could lose or double: a person decides.
      - alert: DedupHeld
        expr: sum by (topic, reason) (dedup_held_partitions) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.topic }}: {{ $value }} partitions are held ({{ $labels.reason }}); dedup doctor tells the repair"
          runbook: docs/runbook.md#held

      # A sender's transaction that stays open: neither lag nor age tells of it.
      - alert: DedupPinned
        expr: max by (topic) (dedup_pinned_seconds) > 60
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.topic }}: a sender's transaction has been open for {{ $value | humanizeDuration }}; what lies behind it is not read"
          runbook: docs/runbook.md#pinned

      - alert: DedupMissingRights
        expr: max(dedup_missing_rights) > 0
        labels: {severity: page}
        annotations:
          summary: "The filter lacks {{ $value }} rights on Kafka: what needs them waits; dedup doctor --acls prints them"
          runbook: docs/runbook.md#rights

      # Restored from a backup, or failed over and lost the tail; learned again
      # from the outputs by itself.
      - alert: DedupLedgerLostCommits
        expr: |
          sum by (topic) (dedup_ledger_behind_records) > 0
            or sum by (topic) (increase(dedup_learned_records_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "PostgreSQL had lost {{ $value | humanize }} records that Kafka has committed on {{ $labels.topic }}"
          runbook: docs/runbook.md#behind

      # A live fact of another origin where PostgreSQL had no row.
      - alert: DedupLedgerForgot
        expr: sum by (gate) (increase(dedup_hot_disagreements_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Redis remembers about {{ $value | humanize }} messages ({{ $labels.gate }}) that PostgreSQL had no row for"
          runbook: docs/runbook.md#forgot

      - alert: DedupFastDoubled
        expr: sum(increase(dedup_fast_rows_total{outcome="doubled"}[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Redis forgot keys of fast flows: about {{ $value | humanize }} messages were NEW twice; run dedup warm"
          runbook: docs/runbook.md#fast-doubled

      - alert: DedupRecordsLostUnread
        expr: max by (topic) (dedup_gap_records_unacknowledged) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.topic }}: {{ $value }} records expired or were cut off before they were read"
          runbook: docs/runbook.md#gap

      # A gauge from the ledger: it survives restarts, and the first item counts.
      # max, because the process that looks may change between two scrapes.
      - alert: DedupOpenItems
        expr: max by (tenant, kind) (dedup_open_items) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.tenant }}: {{ $value }} open {{ $labels.kind }}: a person has to decide"
          runbook: docs/runbook.md#review

      - alert: DedupRetryStorm
        expr: |
          (dedup:repeat_ratio:15m > 0.5
            and sum by (tenant, flow) (increase(dedup_scope_messages_total{status=~"SEEN|DRIFT"}[15m])) > 100)
          or (max by (tenant, flow) (dedup_retry_loop_keys) > 0)
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.tenant }}:{{ $labels.flow }} is resending in a loop"
          runbook: docs/runbook.md#loop

      # The usual repeats are gone: a rule that makes keys changed, or the filter
      # is bypassed.
      - alert: DedupDuplicatesVanished
        expr: |
          sum(increase(dedup_messages_total{status="SEEN"}[1d])) < 1
            and sum(increase(dedup_messages_total{status="SEEN"}[7d] offset 1d)) > 100
            and sum(increase(dedup_messages_total{status="NEW"}[1d])) > 1000
        labels: {severity: ticket}
        annotations:
          summary: "Not one duplicate in 24 h, against more than 100 in the week before"
          runbook: docs/runbook.md#vanished

      - alert: DedupHotTierDown
        expr: max(dedup_hot_circuit_open) == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Redis does not answer: the filter goes on as before, answers of the API are slower and all load PostgreSQL"
          runbook: docs/runbook.md#redis-down

      - alert: DedupMonthsRunOut
        expr: min(dedup_months_ahead_days) < 35
        for: 5m # 0 until the first look
        labels: {severity: ticket}
        annotations:
          summary: "PostgreSQL's partitions exist for only {{ $value }} more days"
          runbook: docs/runbook.md#months
