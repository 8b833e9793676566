{{- if .Values.archive.enabled -}}
{{- $pod := dict "root" . "component" "archive" "role" "owner" "suffix" "-owner" "resources" .Values.archive.resources -}}
{{- $run := include "dedup.container" (list $pod "archive" "archive, run") -}}
{{- if .Values.archive.verify -}}
  {{- $_ := set $pod "init" $run -}}
  {{- $run = include "dedup.container" (list $pod "verify" "archive, verify, --skip-frozen") -}}
{{- end -}}
{{ include "dedup.cronJob" (list $pod .Values.archive.schedule) }}
          containers: {{- nindent 12 $run }}
{{- end }}
