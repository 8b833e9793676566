# Settings for the filter and the API; docs/dedup.yaml lists the defaults. After a
# change: kubectl rollout restart statefulset/dedup deployment/dedup-serve
apiVersion: v1
kind: ConfigMap
metadata:
  name: dedup
  labels: {app.kubernetes.io/name: dedup-ledger}
data:
  dedup.yaml: |
    http:
      listen: ""        # the API is served by the pods of serve-deployment.yaml
      ops_listen: ":9090"
    kafka:
      brokers: ["kafka-0.kafka:9092", "kafka-1.kafka:9092", "kafka-2.kafka:9092"]
      # Uncomment the lines below for TLS or a login. Their files come from the
      # Secrets dedup-kafka, dedup-redis and dedup-postgres.
      # tls: {enabled: true, ca_file: /etc/dedup/secrets/kafka-ca.crt}
      # sasl: {mechanism: SCRAM-SHA-512, username: dedup, password_file: /etc/dedup/secrets/kafka-password}
    processor:
      slot: $ordinal    # dedup-3 is slot 3
      shutdown_grace: 25s
    redis:
      addrs: ["redis:6379"]
      # tls: {enabled: true, ca_file: /etc/dedup/secrets/redis-ca.crt}
      # username: filter
      password_file: /etc/dedup/secrets/redis-password
    postgres:
      url: "postgres://dedup_app@postgres:5432/dedup"
      # instead: url: "postgres://dedup_app@postgres:5432/dedup?sslmode=verify-full&sslrootcert=/etc/dedup/secrets/postgres-ca.crt"
      password_file: /etc/dedup/secrets/postgres-password
