# Like dedup-ledger.test.yml, with one sample per hour.
rule_files: [dedup-ledger.rules.yml]
evaluation_interval: 30m

tests:
  - name: from the tenth day on no repeat is found
    interval: 1h
    input_series:
      - {series: 'dedup_messages_total{status="SEEN",instance="a"}', values: '0+1x240 240x60'}
      - {series: 'dedup_messages_total{status="NEW",instance="a"}', values: '0+100x300'}
    alert_rule_test:
      - {alertname: DedupDuplicatesVanished, eval_time: 240h, exp_alerts: []}
      - {alertname: DedupDuplicatesVanished, eval_time: 260h, exp_alerts: []}
      - alertname: DedupDuplicatesVanished
        eval_time: 268h
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "No duplicates in 24 h, after more than 100 in the previous week"
              runbook: docs/operator/runbook.md#vanished

  - name: no traffic, which other alerts cover
    interval: 1h
    input_series:
      - {series: 'dedup_messages_total{status="SEEN",instance="a"}', values: '0+1x240 240x60'}
      - {series: 'dedup_messages_total{status="NEW",instance="a"}', values: '0+100x240 24000x60'}
    alert_rule_test:
      - {alertname: DedupDuplicatesVanished, eval_time: 268h, exp_alerts: []}

  - name: a hub without repeats has none to miss
    interval: 1h
    input_series:
      - {series: 'dedup_messages_total{status="SEEN",instance="a"}', values: '0x300'}
      - {series: 'dedup_messages_total{status="NEW",instance="a"}', values: '0+100x300'}
    alert_rule_test:
      - {alertname: DedupDuplicatesVanished, eval_time: 268h, exp_alerts: []}
