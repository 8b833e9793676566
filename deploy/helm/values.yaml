# The content of dedup.yaml (docs/reference/settings.md). A change restarts the pods. If it
# holds a password, it is stored in a Secret instead of a ConfigMap.
config:
  # A new ledger gets `preset: hub` with splitting; any other keeps its rules (deploy/README.md).
  preset: auto
  kafka:
    brokers: [] # required: [kafka:9092]
  redis:
    addrs: [] # optional: [redis:6379]
  postgres:
    url: "" # required: postgres://dedup_app@postgres/dedup

# The login of the schema's owner, which only the migration, indexes, months, archive and admin jobs get.
# Empty uses config.postgres.url, whose role must then own the database.
postgresOwnerURL: ""

# Raw topics that a job creates with their intake topics and outputs. It uses the filter's
# login and never alters a topic. [] omits the job. For a topic whose records have an ID, also
# set config.topics.ids, as in {raw-ingest.orders: dedup-key}.
topics: [raw-ingest.as2]

# Keys of existing Secrets. Each one with a name is mounted and entered in the
# configuration. A changed Secret needs no restart.
secrets:
  postgresPassword: {name: "", key: password}
  postgresOwnerPassword: {name: "", key: password}
  postgresCA: {name: "", key: ca.crt} # sslmode then defaults to verify-full
  redisPassword: {name: "", key: password}
  redisCA: {name: "", key: ca.crt} # turns TLS on
  registryPassword: {name: "", key: password} # with config.schema_registry.username
  registryCA: {name: "", key: ca.crt}
  kafkaPassword: {name: "", key: password} # with config.kafka.sasl
  kafkaCA: {name: "", key: ca.crt} # turns TLS on
  kafkaCert: {name: "", key: tls.crt}
  kafkaKey: {name: "", key: tls.key}
  tokens: {name: "", key: tokens.yaml} # without it, only kubectl port-forward reaches the API
  oidcClientSecret: {name: "", key: client-secret} # with config.http.oidc and secrets.tokens
  oidcSessionKey: {name: "", key: session-key}
  oidcCA: {name: "", key: ca.crt}
  archiveAccessKey: {name: "", key: access-key} # for the archive and admin jobs
  archiveSecretKey: {name: "", key: secret-key}
  searchAccessKey: {name: "", key: access-key} # a read-only S3 key for the API
  searchSecretKey: {name: "", key: secret-key}

# A published chart names its published image here.
image:
  repository: dedup-ledger
  tag: "" # the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: [] # names

# GOMEMLIMIT is 90% of each memory limit.
filter:
  replicas: 2
  shutdownGraceSeconds: 25 # to finish the current batch
  extraContainers: []
  resources:
    requests: {cpu: 500m, memory: 256Mi}
    limits: {memory: 1Gi}

# The API and the console.
api:
  enabled: true
  replicas: 2
  shutdownDelaySeconds: 10 # must exceed the time until load balancers drop a stopping pod
  extraContainers: []
  resources:
    requests: {cpu: 250m, memory: 128Mi}
    limits: {memory: 256Mi}
  service: {type: ClusterIP, annotations: {}} # only with secrets.tokens

# A watcher for each entry, with the resources of an API server (deploy/README.md). An entry is
# {name: acme, claim: acme-files, scope: "acme:sftp", topic: raw-ingest.as2}, and may have a
# sender such as "{1}", args and a securityContext.
folders: []

# Needs secrets.tokens.
ingress:
  enabled: false
  host: ""
  path: / # the controller must strip any other prefix, which an annotation usually asks for
  pathType: Prefix
  className: ""
  tlsSecret: ""
  annotations: {}

# The migration, indexes, topics, activation and months jobs.
jobs:
  # A job activates the rules in config before each upgrade. With true, it also does so before
  # a rollback, and moves the ledger to the latest key version (deploy/README.md).
  activate: false
  accept: [] # topics for which that job overrules a refusal of its check
  migrationDeadlineSeconds: 3600 # also raise helm's --timeout
  monthsSchedule: "17 1 * * *" # UTC; daily, so that a failed run is retried
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 128Mi}

# Needs config.archive (docs/auditor/archive-and-erase.md).
archive:
  enabled: false
  schedule: "47 3 * * *"
  verify: true # reads every file after each run, except those in Glacier
  resources: # also of admin jobs
    requests: {cpu: "1", memory: 256Mi}
    limits: {memory: 512Mi}

# The first two need the Prometheus Operator, and the dashboard Grafana's sidecar.
monitoring:
  serviceMonitor: false
  rules: false
  dashboard: false
  labels: {} # that the Operator selects by

# Evict one ready pod of the filter, and one of the API, at a time.
disruptionBudgets: true

# Outgoing connections are limited to DNS and the ports in the configuration.
networkPolicy:
  enabled: false
  metricsFrom:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}
  apiFrom: # must include the ingress controller
    - namespaceSelector:
        matchLabels: {dedup-ledger/calls: "true"}
  extraEgress: [] # for a proxy, an advertised port, or a Service with another target port

# For cloud identities. The chart creates the accounts NAME, NAME-topics and NAME-activate,
# and for the owner's jobs NAME-owner and NAME-migrate.
serviceAccount:
  name: "" # an existing account to use in place of all these
  ownerName: "" # another existing one for the owner's jobs
  annotations: {}
  ownerAnnotations: {}

# For all pods.
pods:
  labels: {}
  annotations: {}
  env: [] # a DEDUP_ variable overrides the setting in the owner's jobs too
  envFrom: [] # likewise, as in [{secretRef: {name: dedup-env}}]; a change needs a restart
  initContainers: [] # with restartPolicy: Always, a sidecar that also serves the jobs
  volumes: []
  volumeMounts: []
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    seccompProfile: {type: RuntimeDefault}

# NAME, the prefix of all objects. Empty uses the release's name.
fullnameOverride: ""

# Renders for kubectl apply: no hooks, no checksum and no labels of a release.
plain: false
