# Generated from deploy/helm by `make chart`.
# Allows scrapes in, and connections out to DNS and the ports in the configuration.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: dedup
  labels:
    app.kubernetes.io/name: dedup-ledger
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: dedup-ledger}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - {port: ops, protocol: TCP}
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - ports:
        - {port: 5432, protocol: TCP}
        - {port: 6379, protocol: TCP}
        - {port: 9092, protocol: TCP}
