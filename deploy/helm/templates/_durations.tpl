{{/* Names each duration without a unit in a part of the configuration. Takes (list PATH VALUE). */}}
{{- define "dedup.unitless" -}}
{{- $path := index . 0 -}}
{{- $value := index . 1 -}}
{{- $durations := `(timeout|lifetime|_retention|batch_wait|split_interval|unknown_wait|stall_exit|ttl_cap|ttl_max|purge_after|\.window|circuit\.open|archive\.keep)$` -}}
{{- if or (kindIs "map" $value) (kindIs "slice" $value) -}}
  {{- range $key, $item := $value -}}
    {{- /* The keys in these two are not settings. */ -}}
    {{- if not (has $key (list "token_parameters" "extensions")) }}{{ include "dedup.unitless" (list (printf "%s.%v" $path $key) $item) }}{{ end -}}
  {{- end -}}
{{- else if and (regexMatch $durations $path) (regexMatch `^"?[0-9.]*[1-9][0-9.]*"?$` (toJson $value)) -}}
  {{- printf " %s=%s" $path (toJson $value) -}}
{{- end -}}
{{- end }}
