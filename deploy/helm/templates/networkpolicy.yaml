{{- if .Values.networkPolicy.enabled -}}
# Allows scrapes in, and connections out to DNS and the ports in the configuration.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "dedup.metadata" (dict "root" .) }}
spec:
  podSelector:
    matchLabels: {{ include "dedup.labels" (list . "") }}
  policyTypes: [Ingress, Egress]
  {{- /* A rule with an empty list would allow everyone. */}}
  {{- with .Values.networkPolicy.metricsFrom }}
  ingress:
    - from: {{- toYaml . | nindent 8 }}
      ports:
        - {port: ops, protocol: TCP}
  {{- end }}
  egress: {{- include "dedup.egress" . | nindent 4 }}
{{- end }}
