{{- /* Before the pods change: after them, helm --wait and Argo CD would wait for pods that wait for this job.
Before the topics job too, because running filters start a topic as soon as it has outputs. */ -}}
{{- $args := "config, activate, --reason=Helm hook" -}}
{{- if not .Values.jobs.activate -}}
  {{- $args = print $args ", --keep-key-version" -}}
{{- end -}}
{{- range .Values.jobs.accept -}}
  {{- $args = print $args ", " (print "--accept=" . | toJson) -}}
{{- end -}}
{{ include "dedup.setupJob" (dict "root" . "component" "activate" "role" "app" "weight" 2 "args" $args "env" (dict "DEDUP_ACTOR" (print "helm " .Release.Name)) "rollback" .Values.jobs.activate) }}
