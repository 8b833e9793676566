# Ingress: scrapes from the monitoring namespace (node probes are always allowed).
# Egress: DNS, Kafka, Redis and PostgreSQL. Match the ports to your configuration, and
# restrict `to` if you know the addresses.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: dedup
  labels: {app.kubernetes.io/name: dedup-ledger}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: dedup-ledger}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: monitoring}
      ports:
        - {port: ops, protocol: TCP}
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - ports:
        - {port: 9092, protocol: TCP}
        - {port: 6379, protocol: TCP}
        - {port: 5432, protocol: TCP}
