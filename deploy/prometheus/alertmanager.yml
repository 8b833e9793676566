# Mails each tenant's clerk a link to the review queue, and everything else to operations.
# Replace the names under example.com, or merge the parts into your own configuration.
global:
  smtp_smarthost: mail.example.com:587
  smtp_from: dedup-ledger@example.com

route:
  receiver: operations
  group_by: [alertname]
  routes:
    - matchers: ['alertname="DedupOpenItems"']
      receiver: clerk
      group_by: [tenant] # no mail names two tenants
      repeat_interval: 24h

receivers:
  - name: operations
    email_configs:
      - to: operations@example.com
  - name: clerk
    email_configs:
      # One line for each tenant. Producers choose the tenant's name, so build no address from it.
      - to: >-
          {{ $tenant := .GroupLabels.tenant }}
          {{- if eq $tenant "acme" }}invoices@acme.example.com
          {{- else if eq $tenant "beta" }}edi@beta.example.com
          {{- else }}operations@example.com{{ end }}
        headers:
          Subject: 'Held messages of {{ .GroupLabels.tenant }} need your decision'
        html: '' # plain text only
        text: |
          Held messages do not reach their receiver until somebody decides on them.
          {{ range .Alerts.Firing }}
          {{ .Annotations.summary }}
          https://dedup.example.com/review?queue={{ urlquery .Labels.kind }}
          {{- if not (eq .Labels.tenant "?" "other") }}&tenant={{ urlquery .Labels.tenant }}{{ end }}
          {{ end }}

# A cause silences its symptoms.
inhibit_rules:
  - source_matchers: ['alertname=~"DedupDown|DedupKafkaUnreachable|DedupLedgerBlocked|DedupHeld"']
    target_matchers: ['alertname="DedupStalled"']
