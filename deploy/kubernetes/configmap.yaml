# Generated from deploy/helm by `make chart`.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dedup
  labels:
    app.kubernetes.io/name: dedup-ledger
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dedup-owner
  labels:
    app.kubernetes.io/name: dedup-ledger
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: dedup
  labels:
    app.kubernetes.io/name: dedup-ledger
data:
  dedup.yaml: |
    http:
      listen: ""
      ops_listen: :9090
    kafka:
      brokers:
      - kafka-0.kafka:9092
      - kafka-1.kafka:9092
      - kafka-2.kafka:9092
    postgres:
      password_file: /etc/dedup/secrets/postgres-password
      url: postgres://dedup_app@postgres:5432/dedup
    preset: auto
    processor:
      shutdown_grace: 25s
      slot: $ordinal
    redis:
      addrs:
      - redis:6379
      password_file: /etc/dedup/secrets/redis-password
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: dedup-owner
  labels:
    app.kubernetes.io/name: dedup-ledger
data:
  dedup.yaml: |
    postgres:
      password_file: /etc/dedup/secrets/postgres-password
      url: postgres://dedup_owner@postgres:5432/dedup
    preset: auto
