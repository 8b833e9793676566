# The values from which `make chart` generates deploy/kubernetes.
plain: true
config:
  kafka:
    brokers: ["kafka-0.kafka:9092", "kafka-1.kafka:9092", "kafka-2.kafka:9092"]
  redis:
    addrs: ["redis:6379"]
  postgres:
    url: postgres://dedup_app@postgres:5432/dedup
postgresOwnerURL: postgres://dedup_owner@postgres:5432/dedup
secrets:
  postgresPassword: {name: dedup-postgres, key: app-password}
  postgresOwnerPassword: {name: dedup-postgres, key: owner-password}
  redisPassword: {name: dedup-redis}
  tokens: {name: dedup-tokens}
networkPolicy:
  enabled: true
