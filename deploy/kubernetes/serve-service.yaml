# The API at http://dedup-serve:8080. Terminate TLS in front of it or in the pods
# (http.tls, docs/serve.md).
apiVersion: v1
kind: Service
metadata:
  name: dedup-serve
  labels: {app.kubernetes.io/name: dedup-ledger}
spec:
  selector: {app.kubernetes.io/name: dedup-ledger, app.kubernetes.io/component: serve}
  ports:
    - {name: http, port: 8080, targetPort: http}
