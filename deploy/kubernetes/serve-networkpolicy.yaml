# Generated from deploy/helm by `make chart`.
# Allows API calls in.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: dedup-serve
  labels:
    app.kubernetes.io/name: dedup-ledger
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: dedup-ledger, app.kubernetes.io/component: serve}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              dedup-ledger/calls: "true"
      ports:
        - {port: http, protocol: TCP}
