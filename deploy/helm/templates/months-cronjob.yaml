{{- $pod := dict "root" . "component" "months" "role" "owner" "suffix" "-owner" "resources" .Values.jobs.resources -}}
{{ include "dedup.cronJob" (list $pod .Values.jobs.monthsSchedule) }}
          containers: {{- include "dedup.container" (list $pod "months" "months, ensure") | nindent 12 }}
