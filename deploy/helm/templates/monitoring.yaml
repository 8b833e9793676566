{{- $m := .Values.monitoring -}}
{{- if $m.serviceMonitor }}
{{- if .Values.api.enabled }}
---
# Keeps the metrics port off the API's Service, which may be public.
apiVersion: v1
kind: Service
{{ include "dedup.metadata" (dict "root" . "suffix" "-serve-metrics") }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "dedup.labels" (list . "serve") }}
  ports:
    - {name: ops, port: 9090, targetPort: ops}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "dedup.metadata" (dict "root" . "labels" $m.labels) }}
spec:
  selector:
    matchLabels: {{ include "dedup.labels" (list . "") }}
  endpoints:
    - {port: ops, path: /metrics}
{{- end }}
{{- if $m.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "dedup.metadata" (dict "root" . "labels" $m.labels) }}
spec: {{- .Files.Get "files/rules.yml" | nindent 2 }}
{{- end }}
{{- if $m.dashboard }}
---
apiVersion: v1
kind: ConfigMap
{{ include "dedup.metadata" (dict "root" . "suffix" "-dashboard" "labels" (dict "grafana_dashboard" "1")) }}
data:
  dedup-ledger.json: {{ .Files.Get "files/dashboard.json" | mustFromJson | toJson | quote }}
{{- end }}
