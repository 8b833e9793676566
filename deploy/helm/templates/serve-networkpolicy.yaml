{{- if and .Values.networkPolicy.enabled .Values.api.enabled (include "dedup.hasTokens" .) .Values.networkPolicy.apiFrom -}}
# Allows API calls in.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "dedup.metadata" (dict "root" . "suffix" "-serve") }}
spec:
  podSelector:
    matchLabels: {{ include "dedup.labels" (list . "serve") }}
  policyTypes: [Ingress]
  ingress:
    - from: {{- toYaml .Values.networkPolicy.apiFrom | nindent 8 }}
      ports:
        - {port: http, protocol: TCP}
{{- end }}
