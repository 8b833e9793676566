# Chart values that are passed on to Kubernetes as they are.
image: {pullSecrets: [images]}
api:
  service: {type: LoadBalancer, annotations: {a: b}}
networkPolicy:
  extraEgress:
    - ports: [{port: 3128}]
pods:
  labels: {team: edi}
  annotations: {a: b}
  env: [{name: OTEL_SERVICE_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
  volumes: [{name: archive, persistentVolumeClaim: {claimName: archive}}]
  volumeMounts: [{name: archive, mountPath: /archive}]
  nodeSelector: {pool: edi}
  tolerations: [{key: edi, operator: Exists}]
  affinity:
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: {matchLabels: {app: postgres}}}]
  priorityClassName: edi
