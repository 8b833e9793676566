# For docker compose --profile monitoring. In your own Prometheus, add the rule file
# and scrape http.ops_listen, or else http.listen with a token.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [dedup-ledger.rules.yml]

scrape_configs:
  - job_name: dedup
    static_configs:
      - targets: ["dedup:9090"]
  - job_name: dedup-serve # down unless the serve profile runs
    authorization: {credentials: local} # for the series that name tenants
    static_configs:
      - targets: ["serve:8080"]
  - job_name: dedup-folder # down unless the folder profile runs
    static_configs:
      - targets: ["folder:8080"]
