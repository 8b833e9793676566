{{- $pod := dict "root" . "component" "filter" "role" "app" "resources" .Values.filter.resources -}}
# The filter. Each pod's ordinal is its slot, so a pod that returns within
# kafka.session_timeout gets its partitions back without a rebalance.
apiVersion: apps/v1
kind: StatefulSet
{{ include "dedup.metadata" (dict "root" .) }}
spec:
  serviceName: {{ include "dedup.name" . }}
  replicas: {{ .Values.filter.replicas }}
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  minReadySeconds: 5
  selector:
    matchLabels: {{ include "dedup.labels" (list . "filter") }}
  template: {{- include "dedup.pod" $pod | nindent 4 }}
      # processor.shutdown_grace, 10 s to close connections, and a margin.
      terminationGracePeriodSeconds: {{ add .Values.filter.shutdownGraceSeconds 20 }}
      containers: {{- include "dedup.container" (list $pod "filter" "run") | nindent 8 }}
          ports:
            - {name: ops, containerPort: 9090}
          {{- include "dedup.probes" . | nindent 10 }}
        {{- with .Values.filter.extraContainers }}{{ toYaml . | nindent 8 }}{{ end }}
