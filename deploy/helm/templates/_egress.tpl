{{/* The egress rules of a NetworkPolicy: DNS and every port that the configuration names. */}}
{{- define "dedup.egress" -}}
{{- $c := .Values.config -}}
{{- $s3 := dig "archive" "s3" dict $c -}}
{{- $ports := list -}}
{{- range concat $c.kafka.brokers (dig "redis" "addrs" list $c) }}{{ $ports = append $ports (regexFind `\d+$` .) }}{{ end -}}
{{- /* Sentinels name a master whose port is not in the configuration. */ -}}
{{- if dig "redis" "master_name" "" $c }}{{ $ports = append $ports "6379" }}{{ end -}}
{{- range compact (list $c.postgres.url $c.postgres.search_url .Values.postgresOwnerURL (dig "archive" "postgres_url" "" $c)
  (dig "sasl" "token_url" "" $c.kafka) (dig "schema_registry" "url" "" $c) (dig "http" "oidc" "issuer" "" $c) (dig "otel" "endpoint" "" $c) $s3.endpoint) -}}
  {{- $default := get (dict "http:" "80" "https:" "443") (regexFind `^\w+:` .) | default "5432" -}}
  {{- range regexReplaceAll `^\w+://([^?]*@)?([^/?]*).*` . "${2}" | splitList "," -}}
    {{- $ports = append $ports (regexFind `:\d+$` . | trimPrefix ":" | default $default) -}}
  {{- end -}}
  {{- with regexFind `[?&]port=[\d,]+` . }}{{ $ports = concat $ports (regexFindAll `\d+` . -1) }}{{ end -}}
{{- end -}}
{{- $keys := and .Values.secrets.archiveAccessKey.name .Values.secrets.searchAccessKey.name -}}
{{- $role := or (and $s3.bucket (not $keys)) $c.postgres.aws_iam (eq (dig "sasl" "mechanism" "" $c.kafka) "AWS_MSK_IAM") -}}
{{- /* STS and Amazon S3. */ -}}
{{- if or $role (and $s3.bucket (not $s3.endpoint)) }}{{ $ports = append $ports "443" }}{{ end -}}
- ports:
    - {port: 53, protocol: UDP}
    - {port: 53, protocol: TCP}
- ports:
    {{- range $ports | compact | uniq | sortAlpha }}
    - {port: {{ . }}, protocol: TCP}
    {{- end }}
{{- if $role }}
- to: # the agent of EKS Pod Identity
    - ipBlock: {cidr: 169.254.170.23/32}
    - ipBlock: {cidr: "fd00:ec2::23/128"}
  ports:
    - {port: 80, protocol: TCP}
{{- end }}
{{- with .Values.networkPolicy.extraEgress }}
{{ toYaml . }}
{{- end }}
{{- end }}
