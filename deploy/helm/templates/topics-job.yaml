{{- with .Values.topics -}}
{{- $args := print "topics, ensure, " (toJson . | trimAll "[]") -}}
{{ include "dedup.setupJob" (dict "root" $ "component" "topics" "role" "app" "weight" 3 "args" $args) }}
{{- end }}
