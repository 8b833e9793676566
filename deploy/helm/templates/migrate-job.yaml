{{- /* The pods wait for this hook, so it leaves the indexes to a later one. With plain manifests, they do not wait. */ -}}
{{- $args := .Values.plain | ternary "migrate, up" "migrate, up, --skip-indexes" -}}
{{ include "dedup.setupJob" (dict "root" . "component" "migrate" "role" "owner" "weight" 1 "args" $args "deadline" .Values.jobs.migrationDeadlineSeconds) }}
