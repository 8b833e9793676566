{{- if .Values.api.enabled -}}
{{- /* Without tokens, the only caller is an operator, who uses kubectl port-forward and the ledger's secret. */ -}}
{{- $open := include "dedup.hasTokens" . | empty | not -}}
{{- $env := dict "DEDUP_HTTP_LISTEN" ($open | ternary ":8080" "127.0.0.1:8080") "DEDUP_HTTP_SHUTDOWN_DELAY" (printf "%ds" (int .Values.api.shutdownDelaySeconds)) -}}
{{- range include "dedup.apiFiles" . | fromJsonArray }}{{ $_ := set $env .variable (print "/etc/dedup/secrets/" .path) }}{{ end -}}
{{- $pod := dict "root" . "component" "serve" "role" "app" "resources" .Values.api.resources "env" $env -}}
# The API and the console, scaled separately from the filter.
apiVersion: apps/v1
kind: Deployment
{{ include "dedup.metadata" (dict "root" . "suffix" "-serve") }}
spec:
  replicas: {{ .Values.api.replicas }}
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels: {{ include "dedup.labels" (list . "serve") }}
  template: {{- include "dedup.pod" $pod | nindent 4 }}
      # http.shutdown_delay, 10 s to finish requests, and a margin.
      terminationGracePeriodSeconds: {{ add .Values.api.shutdownDelaySeconds 20 }}
      containers: {{- include "dedup.container" (list $pod "serve" "serve") | nindent 8 }}
          ports:
            {{- if $open }}
            - {name: http, containerPort: 8080}
            {{- end }}
            - {name: ops, containerPort: 9090}
          {{- include "dedup.probes" . | nindent 10 }}
        {{- with .Values.api.extraContainers }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end }}
