{{/* Combinations of values that values.schema.json cannot explain. Renders nothing. */}}
{{- $v := .Values -}}
{{- if not (and (dig "kafka" "brokers" "" $v.config) (dig "postgres" "url" "" $v.config)) -}}
  {{- if not $v.pods.envFrom -}}
    {{- fail "set config.kafka.brokers and config.postgres.url, or give their variables in pods.envFrom" -}}
  {{- else if or $v.postgresOwnerURL $v.secrets.postgresCA.name | and (not $v.config.postgres.url) -}}
    {{- fail "postgresOwnerURL and secrets.postgresCA need config.postgres.url: DEDUP_POSTGRES_URL would override them" -}}
  {{- else if and $v.networkPolicy.enabled (not $v.networkPolicy.extraEgress) -}}
    {{- fail "the network policy cannot see addresses in pods.envFrom: open their ports in networkPolicy.extraEgress" -}}
  {{- end -}}
{{- end -}}
{{- $account := $v.serviceAccount -}}
{{- if or (and $account.name $account.annotations) (and (or $account.name $account.ownerName) $account.ownerAnnotations) -}}
  {{- fail "serviceAccount: the chart cannot annotate an existing account; annotate it yourself" -}}
{{- end -}}
{{- if not $v.jobs.migrationDeadlineSeconds -}}
  {{- fail "jobs.migrationDeadlineSeconds must be at least 1" -}}
{{- end -}}
{{- if not (and (hasPrefix "/" $v.ingress.path) (has $v.ingress.pathType (list "Prefix" "ImplementationSpecific"))) -}}
  {{- fail "ingress.path must start with /, and ingress.pathType must be Prefix or ImplementationSpecific" -}}
{{- end -}}
{{- range $path, $addresses := dict "kafka.brokers" $v.config.kafka.brokers "redis.addrs" (dig "redis" "addrs" list $v.config) -}}
  {{- range $addresses -}}
    {{- if not (regexMatch `^(\[[^\]\s]+\]|[^\s:/@]+):\d{1,5}$` (toString .)) -}}
      {{- fail (printf "config.%s: write each address as host:port" $path) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- with include "dedup.unitless" (list "config" $v.config) -}}
  {{- fail (printf "a duration needs a unit (ms, s, m, h, d or y):%s" .) -}}
{{- end -}}
{{- range $path, $instead := dict
  "http.listen" "the API listens on 8080"
  "http.ops_listen" "health and metrics are on 9090"
  "http.shutdown_delay" "use api.shutdownDelaySeconds"
  "http.tokens_file" "use secrets.tokens"
  "processor.enabled" "use filter.replicas"
  "processor.slot" "it is the pod's ordinal"
  "processor.shutdown_grace" "use filter.shutdownGraceSeconds" -}}
  {{- $names := splitList "." $path -}}
  {{- if hasKey (get $v.config (first $names) | default dict) (last $names) -}}
    {{- fail (printf "config.%s is set by the chart: %s" $path $instead) -}}
  {{- end -}}
{{- end -}}
{{- if and $v.secrets.postgresOwnerPassword.name (not $v.postgresOwnerURL) -}}
  {{- fail "secrets.postgresOwnerPassword needs postgresOwnerURL" -}}
{{- end -}}
{{- if and $v.secrets.kafkaPassword.name (not (dig "kafka" "sasl" "mechanism" "" $v.config)) -}}
  {{- fail "secrets.kafkaPassword needs config.kafka.sasl.mechanism" -}}
{{- end -}}
{{- $oidc := dig "http" "oidc" dict $v.config -}}
{{- if and $oidc.issuer (not $v.secrets.tokens.name) -}}
  {{- fail "config.http.oidc needs secrets.tokens, whose group and claim entries give access" -}}
{{- end -}}
{{- if and $oidc.console_url (not (or $v.secrets.oidcSessionKey.name $oidc.session_key $oidc.session_key_file)) -}}
  {{- fail "config.http.oidc.console_url needs secrets.oidcSessionKey" -}}
{{- end -}}
{{- if regexMatch `[:/]` ($v.ingress.host | default "") -}}
  {{- fail "ingress.host: write a host name without scheme, port or path, such as dedup.example.com" -}}
{{- end -}}
{{- if and $v.ingress.enabled (not (and $v.api.enabled $v.ingress.host $v.secrets.tokens.name)) -}}
  {{- fail "ingress.enabled needs api.enabled, ingress.host and secrets.tokens" -}}
{{- end -}}
{{- if and $v.archive.enabled (not (or (dig "archive" "s3" "bucket" "" $v.config) (dig "archive" "dir" "" $v.config))) -}}
  {{- fail "archive.enabled needs config.archive.s3.bucket, or config.archive.dir on a volume in pods.volumes" -}}
{{- end -}}
