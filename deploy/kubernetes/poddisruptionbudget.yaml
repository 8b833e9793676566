# Evict one ready pod at a time. Unready pods may always be evicted.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dedup
  labels: {app.kubernetes.io/name: dedup-ledger}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: dedup-ledger, app.kubernetes.io/component: filter}
