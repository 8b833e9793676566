{{/*
A role is "app" (filter, API, topics job), "owner" (migration, months and archive jobs) or
"admin" (the owner with Kafka and Redis). Each has its own configuration and Secrets.
*/}}

{{/* The mounted Secret keys of a role, with the setting that names each. Takes (list $ ROLE). */}}
{{- define "dedup.files" -}}
{{- $ := index . 0 -}}
{{- $s := $.Values.secrets -}}
{{- $all := list (list $s.postgresCA "postgres-ca.crt" "") -}}
{{- if ne (index . 1) "app" -}}
  {{- $all = concat $all (list
    (list (empty $.Values.postgresOwnerURL | ternary $s.postgresPassword $s.postgresOwnerPassword) "postgres-password" "postgres.password_file")
    (list $s.archiveAccessKey "s3-access-key" "archive.s3.access_key_file")
    (list $s.archiveSecretKey "s3-secret-key" "archive.s3.secret_key_file")) -}}
{{- else -}}
  {{- $all = concat $all (list
    (list $s.postgresPassword "postgres-password" "postgres.password_file")
    (list $s.searchAccessKey "s3-access-key" "archive.s3.access_key_file")
    (list $s.searchSecretKey "s3-secret-key" "archive.s3.secret_key_file")) -}}
{{- end -}}
{{- if ne (index . 1) "owner" -}}
  {{- $all = concat $all (list
    (list $s.redisPassword "redis-password" "redis.password_file")
    (list $s.redisCA "redis-ca.crt" "redis.tls.ca_file")
    (list $s.registryPassword "registry-password" "schema_registry.password_file")
    (list $s.registryCA "registry-ca.crt" "schema_registry.tls.ca_file")
    (list $s.kafkaPassword "kafka-password" "kafka.sasl.password_file")
    (list $s.kafkaCA "kafka-ca.crt" "kafka.tls.ca_file")
    (list $s.kafkaCert "kafka-client.crt" "kafka.tls.cert_file")
    (list $s.kafkaKey "kafka-client.key" "kafka.tls.key_file")) -}}
{{- end -}}
{{- $files := list -}}
{{- range $all -}}
  {{- if (first .).name -}}
    {{- $files = append $files (dict "secret" (first .).name "key" (first .).key "path" (index . 1) "setting" (index . 2)) -}}
  {{- end -}}
{{- end -}}
{{- toJson $files -}}
{{- end }}

{{/* Sets a dotted path. Takes (list DICT PATH VALUE). */}}
{{- define "dedup.set" -}}
{{- $at := index . 0 -}}
{{- $names := splitList "." (index . 1) -}}
{{- range initial $names -}}
  {{- $_ := set $at . (get $at . | default dict) -}}
  {{- $at = get $at . -}}
{{- end -}}
{{- $_ := set $at (last $names) (index . 2) -}}
{{- end }}

{{/* A role's dedup.yaml. Takes (list $ ROLE). */}}
{{- define "dedup.config" -}}
{{- $ := index . 0 -}}
{{- $c := deepCopy $.Values.config -}}
{{- if eq (index . 1) "owner" }}{{ $c = omit $c "kafka" "redis" }}{{ end -}}
{{- if ne (index . 1) "app" -}}
  {{- $c = omit $c "http" -}}
  {{- with $.Values.postgresOwnerURL }}{{ $_ := set (unset $c.postgres "password_file") "url" . }}{{ end -}}
{{- else -}}
  {{- include "dedup.set" (list $c "http.listen" "") -}}
  {{- include "dedup.set" (list $c "http.ops_listen" ":9090") -}}
  {{- include "dedup.set" (list $c "processor.slot" "$ordinal") -}}
  {{- include "dedup.set" (list $c "processor.shutdown_grace" (printf "%ds" (int $.Values.filter.shutdownGraceSeconds))) -}}
{{- end -}}
{{- range include "dedup.files" . | fromJsonArray -}}
  {{- if .setting }}{{ include "dedup.set" (list $c .setting (print "/etc/dedup/secrets/" .path)) }}{{ end -}}
  {{- with regexFind `^(kafka|redis)\.tls\.` .setting }}{{ include "dedup.set" (list $c (print . "enabled") true) }}{{ end -}}
{{- end -}}
{{- if $.Values.secrets.postgresCA.name -}}
  {{- range $key, $url := pick $c.postgres "url" "search_url" -}}
    {{- if $url -}}
      {{- $_ := set $c.postgres $key (print $url (contains "?" $url | ternary "&" "?")
        (contains "sslmode=" $url | ternary "" "sslmode=verify-full&") "sslrootcert=/etc/dedup/secrets/postgres-ca.crt") -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toYaml $c -}}
{{- end }}

{{/*
The kind of object for a role's configuration. Takes (list $ ROLE). A password may hold any
character, so every value like USER:...@ counts. JSON, unlike YAML, never folds a long value.
*/}}
{{- define "dedup.configKind" -}}
{{- $text := `([^"\\]|\\.)*` -}}
{{- $password := printf `(://%s:|:[^/"])%s@|(?i:password|secret|session_key)(\s*[=:]|":)` $text $text -}}
{{ include "dedup.config" . | fromYaml | toJson | regexMatch $password | ternary "Secret" "ConfigMap" }}
{{- end }}

{{/* A role's configuration. Takes root, role, suffix and optionally hook. */}}
{{- define "dedup.configObject" -}}
{{- $text := print (include "dedup.config" (list .root .role)) "\n" -}}
{{- $kind := include "dedup.configKind" (list .root .role) -}}
apiVersion: v1
kind: {{ $kind }}
{{ include "dedup.metadata" . }}
data:
  dedup.yaml: {{ if eq $kind "Secret" }}{{ b64enc $text }}{{ else }}| {{- trim $text | nindent 4 }}{{ end }}
{{- end }}

{{/* A role's configuration and service account. Takes the same. */}}
{{- define "dedup.role" -}}
{{- $account := .root.Values.serviceAccount -}}
{{ include "dedup.configObject" . }}
{{- if not (include "dedup.existingAccount" .) }}
---
apiVersion: v1
kind: ServiceAccount
{{ include "dedup.metadata" (merge (dict "annotations" (eq .role "owner" | ternary $account.ownerAnnotations $account.annotations)) .) }}
{{- end }}
{{- end }}
