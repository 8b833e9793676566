{{- range $folder := .Values.folders }}
{{- with omit $folder "name" "claim" "scope" "topic" "sender" "args" "securityContext" }}
  {{- fail (print "folders: unknown setting " (keys . | sortAlpha | join ", ")) }}
{{- end }}
{{- range list "name" "claim" "scope" "topic" }}
  {{- $_ := required (print "folders: each entry needs a " .) (get $folder .) }}
{{- end }}
{{- $component := print "folder-" .name }}
{{- $pod := dict "root" $ "component" $component "role" "app" "resources" $.Values.api.resources "folder" $folder }}
{{- $args := list "send" "/folder/in" "--watch" "--done" "/folder/done" "--scope" .scope "--topic" .topic "--listen" ":9090" }}
{{- with .sender }}
  {{- $args = concat $args (list "--sender" .) }}
{{- end }}
{{- $args = concat $args (.args | default list) | toStrings | toJson | trimAll "[]" }}
---
apiVersion: apps/v1
kind: Deployment
{{ include "dedup.metadata" (dict "root" $ "suffix" (print "-" $component)) }}
spec:
  replicas: 1
  strategy: {type: Recreate} # a folder has one watcher at a time
  selector:
    matchLabels: {{ include "dedup.labels" (list $ $component) }}
  template: {{- include "dedup.pod" $pod | nindent 4 }}
      containers: {{- include "dedup.container" (list $pod "watcher" $args) | nindent 8 }}
          ports:
            - {name: ops, containerPort: 9090}
{{- if $.Values.monitoring.serviceMonitor }}
---
apiVersion: v1
kind: Service
{{ include "dedup.metadata" (dict "root" $ "suffix" (print "-" $component)) }}
spec:
  clusterIP: None
  selector: {{ include "dedup.labels" (list $ $component) }}
  ports:
    - {name: ops, port: 9090, targetPort: ops}
{{- end }}
{{- end }}
