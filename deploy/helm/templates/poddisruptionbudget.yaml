{{- if .Values.disruptionBudgets -}}
{{- range $component, $suffix := dict "filter" "" "serve" "-serve" -}}
{{- if or (eq $component "filter") $.Values.api.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "dedup.metadata" (dict "root" $ "suffix" $suffix) }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{ include "dedup.labels" (list $ $component) }}
{{- end }}
{{- end }}
{{- end }}
