# Generated from deploy/helm by `make chart`.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dedup
  labels:
    app.kubernetes.io/name: dedup-ledger
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: dedup-ledger, app.kubernetes.io/component: filter}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dedup-serve
  labels:
    app.kubernetes.io/name: dedup-ledger
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: dedup-ledger, app.kubernetes.io/component: serve}
