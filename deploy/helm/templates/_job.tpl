{{/*
A Job that runs before an install or upgrade. Takes root, component, role, weight and args,
and optionally env, deadline, and rollback to run it before a rollback too.
Hooks run before the release's objects exist or change, so each brings its own.
*/}}
{{- define "dedup.setupJob" -}}
{{- $ := .root -}}
{{- $own := print "-" .component -}}
{{- $pod := dict "root" $ "component" .component "role" .role "suffix" $own "resources" $.Values.jobs.resources "env" .env -}}
{{- $hook := dict "root" $ "role" .role "suffix" $own "hook" -1 "rollback" .rollback -}}
{{- if $.Values.plain -}}
  {{- $_ := set $pod "suffix" (eq .role "owner" | ternary "-owner" "") -}}
{{- else -}}
{{ include "dedup.role" $hook }}
---
{{- if $.Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "dedup.metadata" $hook }}
spec:
  podSelector:
    matchLabels: {{ include "dedup.labels" (list $ .component) }}
  policyTypes: [Ingress, Egress]
  egress: {{- include "dedup.egress" $ | nindent 4 }}
---
{{- end }}
{{ end -}}
apiVersion: batch/v1
kind: Job
{{ include "dedup.metadata" (set $hook "hook" .weight) }}
spec:
  backoffLimit: 10
  activeDeadlineSeconds: {{ .deadline | default 3600 | int }}
  template: {{- include "dedup.pod" $pod | nindent 4 }}
      containers: {{- include "dedup.container" (list $pod .component .args) | nindent 8 }}
{{- end }}

{{/* A CronJob of the owner, without its containers. Takes (list POD SCHEDULE). */}}
{{- define "dedup.cronJob" -}}
{{- $pod := index . 0 -}}
apiVersion: batch/v1
kind: CronJob
{{ include "dedup.metadata" (dict "root" $pod.root "suffix" (print "-" $pod.component)) }}
spec:
  schedule: {{ index . 1 | quote }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 72000
      template: {{- include "dedup.pod" $pod | nindent 8 }}
{{- end }}
