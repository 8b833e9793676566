{{- /* Some service meshes forward a Service's port to the pod's loopback address. */ -}}
{{- if and .Values.api.enabled (include "dedup.hasTokens" .) -}}
apiVersion: v1
kind: Service
{{ include "dedup.metadata" (dict "root" . "suffix" "-serve" "annotations" .Values.api.service.annotations) }}
spec:
  type: {{ .Values.api.service.type }}
  selector: {{ include "dedup.labels" (list . "serve") }}
  ports:
    - {name: http, port: 8080, targetPort: http}
{{- end }}
