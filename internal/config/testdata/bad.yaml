log: {level: loud, format: json, format: text}
http:
  listen: 8080
  tls: {cert_file: /etc/cert.pem}
  tokens_file: /run/secrets/tokens.yaml
  max_body: 20 megs
  default_tenant: "acme:as4"
  user_header: "X Forwarded User"
  trusted_proxies: [10.0.0.0/33]
  batch_limit: 1001
  search_timeout: 10ms
kafka:
  brokers: [kafka-1]
  grup: mine
  sasl: {password: hunter2}
  rebalance_timeout: 90s
  compression: brotli
topics:
  raw: '^(raw|clean)\.(.+)$'
  clean: clean.$2
  duplicates: raw.{tenant}
  scope_from: [header, topic]
  header_names: {message: X-AS2-Message-ID}
processor: {sessions: 20, slot: "10000", chunk_records: 2001, static_membership: yes}
redis:
  addrs: redis:6379
  password:
  ttl_cap: two days
postgres: {url: "mysql://dedup:hunter2@db/dedup", search_url: "mysql://dedup:hunter2@replica/dedup", password_file: /nowhere/pg, pool: 12}
months: {keep: 2, prefix_index: open}
archive:
  enabled: true
metrics: [200]
tokens: []
builtin_rules: maybe
flows:
  - {match: "acme:edifact", key: "edifact:4098765000014:14/*", window: 60 days, hash: ede}
  - {match: "newco:*", mode: observed}
  - acme:as4
  - {match: "*:peppol*", extractors: [header, header], aliases: [sbdh], match: "*:*"}
