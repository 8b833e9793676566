# Generated from deploy/helm by `make chart`.
# For pod names and scraping. It carries no API traffic, so it lists unready pods too.
apiVersion: v1
kind: Service
metadata:
  name: dedup
  labels:
    app.kubernetes.io/name: dedup-ledger
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: dedup-ledger, app.kubernetes.io/component: filter}
  ports:
    - {name: ops, port: 9090, targetPort: ops}
