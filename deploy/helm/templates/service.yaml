# For pod names and scraping. It carries no API traffic, so it lists unready pods too.
apiVersion: v1
kind: Service
{{ include "dedup.metadata" (dict "root" .) }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "dedup.labels" (list . "filter") }}
  ports:
    - {name: ops, port: 9090, targetPort: ops}
