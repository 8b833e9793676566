# Chart values for a cluster that has its own accounts, sidecars and Secret of variables.
config: {archive: {s3: {bucket: audit}}}
archive: {enabled: true}
secrets: {tokens: {name: tokens}}
serviceAccount: {name: app, ownerName: owner}
jobs: {activate: true, migrationDeadlineSeconds: 2000000}
ingress: {enabled: true, host: tools.example, path: /dedup}
filter: {extraContainers: [{name: logs, image: logs}]}
api: {extraContainers: [{name: gateway, image: gateway}]}
pods:
  envFrom: [{secretRef: {name: dedup-env}}]
  initContainers: [{name: proxy, image: proxy, restartPolicy: Always}]
