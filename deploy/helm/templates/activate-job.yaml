{{- if .Values.jobs.activate -}}
{{- /* Before the pods change: after them, helm --wait and Argo CD would wait for pods that wait for this job.
Before the topics job too, because running filters start a topic as soon as it has outputs. */ -}}
{{ include "dedup.setupJob" (dict "root" . "component" "activate" "role" "app" "weight" 2 "args" "config, activate, --reason=Helm hook" "env" (dict "DEDUP_ACTOR" (print "helm " .Release.Name)) "rollback" true) }}
{{- end }}
