# Generated from deploy/helm by `make chart`.
apiVersion: v1
kind: Service
metadata:
  name: dedup-serve
  labels:
    app.kubernetes.io/name: dedup-ledger
spec:
  type: ClusterIP
  selector: {app.kubernetes.io/name: dedup-ledger, app.kubernetes.io/component: serve}
  ports:
    - {name: http, port: 8080, targetPort: http}
