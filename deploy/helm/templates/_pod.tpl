{{/*
What all pod templates share. Takes root, component, role, suffix (of the role's objects) and
optionally account (another suffix for the service account), init (a last init container) and
folder (an entry of folders).
The caller adds its containers to the spec.
*/}}
{{- define "dedup.pod" -}}
{{- $ := .root -}}
{{- $pods := deepCopy $.Values.pods -}}
{{- with (.folder).securityContext }}{{ $_ := set $pods "securityContext" . }}{{ end -}}
{{- $name := print (include "dedup.name" $) (.suffix | default "") -}}
{{- $server := or (has .component (list "filter" "serve")) .folder -}}
{{- $labels := include "dedup.labels" (list $ .component) -}}
{{- $annotations := deepCopy $pods.annotations -}}
{{- if and $server (not $.Values.monitoring.serviceMonitor) -}}
  {{- $_ := merge $annotations (dict "prometheus.io/scrape" "true" "prometheus.io/port" "9090" "prometheus.io/path" "/metrics") -}}
{{- end -}}
{{- if and $server (not $.Values.plain) -}}
  {{- $_ := set $annotations "checksum/config" (include "dedup.config" (list $ .role) | sha256sum) -}}
{{- end -}}
metadata:
  labels: {{- merge (fromYaml $labels) $pods.labels | include "dedup.strings" | nindent 4 }}
  {{- with $annotations }}
  annotations: {{- include "dedup.strings" . | nindent 4 }}
  {{- end }}
spec:
  serviceAccountName: {{ with include "dedup.existingAccount" . }}{{ quote . }}{{ else }}{{ include "dedup.name" $ }}{{ .account | default .suffix }}{{ end }}
  automountServiceAccountToken: false
  enableServiceLinks: false # injected variables would look like misspelt settings
  {{- range $key, $value := pick $pods "securityContext" "tolerations" "affinity" "priorityClassName" }}
  {{- if $value }}{{ dict $key $value | toYaml | nindent 2 }}{{ end }}
  {{- end }}
  {{- with $pods.nodeSelector }}
  nodeSelector: {{- include "dedup.strings" . | nindent 4 }}
  {{- end }}
  {{- with $.Values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ quote . }}
    {{- end }}
  {{- end }}
  {{- if $server }}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {{ $labels }}
  {{- else }}
  restartPolicy: {{ eq .role "admin" | ternary "Never" "OnFailure" }}
  {{- end }}
  {{- if or $pods.initContainers .init }}
  initContainers:
    {{- with $pods.initContainers }}{{ toYaml . | nindent 4 }}{{ end }}
    {{- with .init }}{{ nindent 4 . }}{{ end }}
  {{- end }}
  volumes:
    - name: config
      {{- if eq (include "dedup.configKind" (list $ .role)) "Secret" }}
      secret: {secretName: {{ $name }}}
      {{- else }}
      configMap: {name: {{ $name }}}
      {{- end }}
    {{- with include "dedup.mounted" . | fromJsonArray }}
    - name: secrets # reread for each connection, so rotation needs no restart
      projected:
        sources:
          {{- range . }}
          - secret: {name: {{ quote .secret }}, items: [{key: {{ quote .key }}, path: {{ .path }}}]}
          {{- end }}
        {{- if $pods.securityContext.fsGroup }}
        defaultMode: 0440
        {{- end }}
    {{- end }}
    {{- with .folder }}
    - name: folder
      persistentVolumeClaim: {claimName: {{ quote .claim }}}
    {{- end }}
    {{- with $pods.volumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}

{{/* The Secret keys in a pod. Only the API gets the tokens and the OIDC secrets, and only the archive and admin jobs the owner's S3 keys. */}}
{{- define "dedup.mounted" -}}
{{- $files := list -}}
{{- range include "dedup.files" (list .root .role) | fromJsonArray -}}
  {{- if or (not (hasPrefix "s3-" .path)) (ne $.role "owner") (eq $.component "archive") }}{{ $files = append $files . }}{{ end -}}
{{- end -}}
{{- if eq .component "serve" }}{{ $files = concat $files (include "dedup.apiFiles" .root | fromJsonArray) }}{{ end -}}
{{- toJson $files -}}
{{- end }}

{{/* The Secret keys that only the API mounts, with the variable that names each. */}}
{{- define "dedup.apiFiles" -}}
{{- $s := .Values.secrets -}}
{{- $files := list -}}
{{- range list
  (list $s.tokens "tokens.yaml" "DEDUP_HTTP_TOKENS_FILE")
  (list $s.oidcClientSecret "oidc-client-secret" "DEDUP_HTTP_OIDC_CLIENT_SECRET_FILE")
  (list $s.oidcSessionKey "oidc-session-key" "DEDUP_HTTP_OIDC_SESSION_KEY_FILE")
  (list $s.oidcCA "oidc-ca.crt" "DEDUP_HTTP_OIDC_CA_FILE") -}}
  {{- if (first .).name -}}
    {{- $files = append $files (dict "secret" (first .).name "key" (first .).key "path" (index . 1) "variable" (index . 2)) -}}
  {{- end -}}
{{- end -}}
{{- toJson $files -}}
{{- end }}

{{/* Not empty if the API has a tokens file, which pods.env may also name. */}}
{{- define "dedup.hasTokens" -}}
{{- .Values.secrets.tokens.name | default "" -}}
{{- range .Values.pods.env -}}
  {{- if and (eq .name "DEDUP_HTTP_TOKENS_FILE") (or .value .valueFrom) }}true{{ end -}}
{{- end -}}
{{- end }}

{{/* One item of a list of containers. Takes (list POD NAME ARGUMENTS); POD also has resources and optionally env. */}}
{{- define "dedup.container" -}}
{{- $pod := index . 0 -}}
{{- $v := $pod.root.Values -}}
- name: {{ index . 1 }}
  image: {{ printf "%s:%s" $v.image.repository ($v.image.tag | default $pod.root.Chart.AppVersion) | quote }}
  imagePullPolicy: {{ $v.image.pullPolicy }}
  args: [{{ index . 2 }}]
  env:
    - {name: DEDUP_CONFIG, value: /etc/dedup/config/dedup.yaml}
    {{- with include "dedup.goMemLimit" $pod.resources }}
    - {name: GOMEMLIMIT, value: {{ . }}}
    {{- end }}
    {{- range $name, $value := $pod.env }}
    - {name: {{ $name }}, value: {{ quote $value }}}
    {{- end }}
    {{- with $v.pods.env }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- with $v.pods.envFrom }}
  envFrom: {{- toYaml . | nindent 4 }}
  {{- end }}
  resources: {{- toYaml $pod.resources | nindent 4 }}
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: {drop: [ALL]}
  volumeMounts:
    - {name: config, mountPath: /etc/dedup/config, readOnly: true}
    {{- if include "dedup.mounted" $pod | fromJsonArray }}
    - {name: secrets, mountPath: /etc/dedup/secrets, readOnly: true}
    {{- end }}
    {{- if $pod.folder }}
    - {name: folder, mountPath: /folder}
    {{- end }}
    {{- with $v.pods.volumeMounts }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}

{{/* 90% of a memory limit in M, Mi, G or Gi, so that Go collects garbage before it is reached. */}}
{{- define "dedup.goMemLimit" -}}
{{- $limit := dig "limits" "memory" "" (. | default dict) | toString -}}
{{- $number := regexFind `^[0-9.]+` $limit -}}
{{- with get (dict "M" 0.953 "Mi" 1 "G" 953 "Gi" 1024) (trimPrefix $number $limit) -}}
{{ mulf $number . 0.9 | int }}MiB
{{- end -}}
{{- end }}

{{- define "dedup.probes" -}}
# Liveness ignores the stores, so an outage restarts no pod.
livenessProbe:
  httpGet: {path: /healthz, port: ops}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: {path: /readyz, port: ops}
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 2
{{- end }}
