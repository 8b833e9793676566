{{/* The longest suffix, -archive, must fit a CronJob's 52 characters. */}}
{{- define "dedup.name" -}}
{{ .Values.fullnameOverride | default .Release.Name | trunc 44 | trimSuffix "-" }}
{{- end }}

{{/* The existing service account of a role, or nothing. Takes root and role. */}}
{{- define "dedup.existingAccount" -}}
{{- $account := .root.Values.serviceAccount -}}
{{ eq .role "app" | ternary $account.name ($account.ownerName | default $account.name) }}
{{- end }}

{{/* The labels of a component, or of the release for "". Takes (list $ COMPONENT). */}}
{{- define "dedup.labels" -}}
{{- $ := index . 0 -}}
{app.kubernetes.io/name: dedup-ledger
{{- if not $.Values.plain }}, app.kubernetes.io/instance: {{ quote $.Release.Name }}{{ end }}
{{- with index . 1 }}, app.kubernetes.io/component: {{ . }}{{ end }}}
{{- end }}

{{/* Takes root, and optionally suffix, component, labels, annotations, hook (a weight) and rollback. */}}
{{- define "dedup.metadata" -}}
{{- $labels := include "dedup.labels" (list .root .component) | fromYaml -}}
{{- $annotations := deepCopy (.annotations | default dict) -}}
{{- if not .root.Values.plain -}}
  {{- $_ := set $labels "helm.sh/chart" (printf "%s-%s" .root.Chart.Name .root.Chart.Version | replace "+" "_") -}}
  {{- $_ = set $labels "app.kubernetes.io/managed-by" .root.Release.Service -}}
  {{- with .hook -}}
    {{- $_ = set $annotations "helm.sh/hook" (print "pre-install,pre-upgrade" (empty $.rollback | ternary "" ",pre-rollback")) -}}
    {{- $_ = set $annotations "helm.sh/hook-weight" (toString .) -}}
    {{- $_ = set $annotations "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
  {{- end -}}
{{- end -}}
metadata:
  name: {{ include "dedup.name" .root }}{{ .suffix }}
  {{- if not .root.Values.plain }}
  namespace: {{ quote .root.Release.Namespace }}
  {{- end }}
  labels: {{- merge $labels (.labels | default dict) | include "dedup.strings" | nindent 4 }}
  {{- with $annotations }}
  annotations: {{- include "dedup.strings" . | nindent 4 }}
  {{- end }}
{{- end }}

{{/* A map as YAML. Kubernetes refuses a label or annotation that is a number or a boolean. */}}
{{- define "dedup.strings" -}}
{{- $all := dict -}}
{{- range $key, $value := . -}}
  {{- if not (kindIs "invalid" $value) }}{{ $_ := set $all $key (kindIs "string" $value | ternary $value (toJson $value)) }}{{ end -}}
{{- end -}}
{{- toYaml $all -}}
{{- end }}
