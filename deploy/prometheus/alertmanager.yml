# Add these rules to Alertmanager so that a cause silences its symptoms. Supply your
# own receivers and routes.
inhibit_rules:
  - source_matchers: ['alertname=~"DedupDown|DedupKafkaUnreachable|DedupLedgerBlocked|DedupHeld"']
    target_matchers: ['alertname="DedupStalled"']
