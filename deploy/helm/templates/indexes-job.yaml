{{- if not .Values.plain -}}
{{- /* Builds a migration's indexes while the new pods filter. The release's objects exist by then. */ -}}
{{- $pod := dict "root" . "component" "indexes" "role" "owner" "suffix" "-owner" "resources" .Values.jobs.resources -}}
{{- $hook := dict "helm.sh/hook" "post-install,post-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
apiVersion: batch/v1
kind: Job
{{ include "dedup.metadata" (dict "root" . "suffix" "-indexes" "annotations" $hook) }}
spec:
  backoffLimit: 10
  activeDeadlineSeconds: {{ int .Values.jobs.migrationDeadlineSeconds }}
  template: {{- include "dedup.pod" $pod | nindent 4 }}
      containers: {{- include "dedup.container" (list $pod "indexes" "migrate, up") | nindent 8 }}
{{- end }}
