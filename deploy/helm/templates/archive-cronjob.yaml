{{- if .Values.archive.enabled -}}
{{- $pod := dict "root" . "component" "archive" "role" "owner" "suffix" "-owner" "resources" .Values.archive.resources -}}
{{- $run := include "dedup.container" (list $pod "archive" "archive, run") -}}
{{ include "dedup.cronJob" (list $pod .Values.archive.schedule) }}
          {{- if .Values.archive.verify }}
          initContainers: {{- nindent 12 $run }}
          containers: {{- include "dedup.container" (list $pod "verify" "archive, verify") | nindent 12 }}
          {{- else }}
          containers: {{- nindent 12 $run }}
          {{- end }}
{{- end }}
