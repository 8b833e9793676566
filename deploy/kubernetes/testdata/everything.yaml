# Chart values with every part and every Secret. No address is contacted.
config:
  kafka:
    brokers: ["kafka:9093"]
    sasl: {mechanism: OAUTHBEARER, username: dedup, token_url: "https://login.example:8443/token"}
  redis: {addrs: ["redis:6380"], username: filter, fast_queue: 2000000}
  postgres:
    url: postgres://dedup_app@one:5433,two/dedup?target_session_attrs=read-write
    search_url: postgres://dedup_app@[::1]:5434/dedup
  archive:
    s3: {bucket: audit, endpoint: "https://minio:9000"}
  otel: {endpoint: "http://collector:4318", sample_ratio: 0.05}
  flows:
    - {match: "acme:*", window: 10d}
postgresOwnerURL: postgres://dedup_owner@one:5435/dedup
secrets:
  postgresPassword: {name: app}
  postgresOwnerPassword: {name: owner}
  postgresCA: {name: postgres}
  redisPassword: {name: redis}
  redisCA: {name: redis}
  kafkaPassword: {name: kafka}
  kafkaCA: {name: kafka}
  kafkaCert: {name: kafka}
  kafkaKey: {name: kafka}
  tokens: {name: tokens}
  archiveAccessKey: {name: writer}
  archiveSecretKey: {name: writer}
  searchAccessKey: {name: reader}
  searchSecretKey: {name: reader}
ingress: {enabled: true, host: dedup.example, className: traefik, tlsSecret: dedup-tls, annotations: {a: b}}
archive: {enabled: true}
monitoring: {serviceMonitor: true, rules: true, dashboard: true, labels: {release: prometheus}}
networkPolicy: {enabled: true}
serviceAccount: {annotations: {role: app}, ownerAnnotations: {role: owner}}
