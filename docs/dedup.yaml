# dedup.yaml: every key with its default. Must be set: kafka.brokers, redis.addrs, postgres.url.
# The environment wins over the file: DEDUP_ + path in upper case, "_" between (postgres.url is DEDUP_POSTGRES_URL),
# lists a,b, maps k=v,k=v. Durations: 500ms 30s 15m 12h 7d 10y. Sizes: 64KiB 10MiB. An unknown key is an error.
# What is left out has its default, so a file needs the keys that it changes and no others.
# (later) is of a later release: any other value is refused.
log:
  level: info                             # debug, info, warn or error. Message keys are logged at debug only
  format: json                            # json or text
http:
  listen: ':8080'                         # the API, and /healthz, /readyz and /metrics; empty for none
  ops_listen: ""                          # for instance :9090: moves /healthz, /readyz and /metrics to a port of their own, without TLS. http.listen then answers 404 there and says where they are
  tls:
    cert_file: ""                         # certificate of http.listen with its chain: TLS 1.2 or later, and nothing without it. Read again when it changes
    key_file: ""                          # its key
    client_ca_file: ""                    # who signs clients' certificates: one of them stands for a token, by cert in http.tokens_file. Who has a token needs none; a certificate that somebody else has signed ends the connection
  tokens_file: ""                         # who may call: bearer tokens and certificates with their tenants and roles. Read again when it changes. Empty: only calls over loopback are served, as the client local with all tenants and roles
  default_tenant: ""                      # completes a bare flow (as4) of a client that is bound to several tenants; one tenant completes it by itself
  user_header: ""                         # for instance X-Forwarded-User: in requests from http.trusted_proxies the person who is recorded as the actor
  trusted_proxies: []                     # addresses and networks whose http.user_header is believed
  max_body: 10MiB                         # of one request; larger ones are refused
  batch_limit: 1000                       # items in one batch, at most 1000
  call_timeout: 1800ms                    # the longest a registration or withdrawal waits for PostgreSQL; then it is answered with 503. Keep it below the timeout of the callers
  search_timeout: 5s                      # of one search, or of reading one record from Kafka; then it is ended, and says so
kafka:
  brokers: []                             # must be set: host:port, several
  group: dedup-ledger                     # consumer group, and prefix of the transactional ids. A raw partition belongs to the group that filtered it first
  tls:
    enabled: false                        # TLS 1.2 or later to every broker
    ca_file: ""                           # who signed the brokers' certificates; empty: the system's authorities
    cert_file: ""                         # our client certificate with its chain, where the brokers ask for one
    key_file: ""                          # its key
    server_name: ""                       # the name in the brokers' certificates, where it is not the host in kafka.brokers or the one that they advertise
  sasl:
    mechanism: ""                         # PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512; empty for no login. PLAIN sends the password as it is: use it with TLS only
    username: ""                          # user of the brokers
    password: ""                          # or kafka.sasl.password_file
    password_file: ""                     # instead of kafka.sasl.password
  connection_lifetime: 30m                # then a connection gives way to a new one between two requests, up to a tenth earlier
  rebalance_timeout: 30s                  # must stay below kafka.transaction_timeout
  transaction_timeout: 60s                # at most the brokers' transaction.max.timeout.ms
  session_timeout: 10s                    # a process that dies and is not started again is replaced after this long
  fetch_max: 16MiB                        # per broker and client session
  compression: lz4                        # of the outputs: none, snappy, lz4 or zstd
topics:
  raw: '^raw-ingest\.(.+)$'               # which topics are filtered: a regular expression (RE2), anchored on both sides, that can match no output
  operator: dedup-operator                # (later) internal raw topic of what operators send again
  clean: 'clean.$1'                       # groups of topics.raw as $1 or ${1}
  duplicates: duplicates                  # a topic name, or a template with $1 (groups of topics.raw), {tenant} and {flow}: topics per tenant
  dead_letter: dead-letter                # likewise. {tenant} and {flow} are unknown where the scope cannot be read
  scope_from: [key]                       # where a record tells tenant:flow: key (the record key), header (dedup-scope), or both in the order in which they count. The first that says anything decides, readable or not; a null or empty key or header says nothing
  header_names: {}                        # what senders call the headers that the filter reads: {message-id: X-AS2-Message-ID}. Left of the colon dedup-key, dedup-scope, source-service, dedup-attempt or a header of message keys; the renamed one alone is read then, in any case, and passed on untouched. Makes keys: see rules
  tenant_from_topic: ""                   # '^raw-ingest\.([^.]+)\.': the tenant of every record must be this group of its raw topic's name, else it is INVALID scope.tenant_mismatch. Anchored at its start, one group
  max_record_bytes: 32MiB                 # key, value and headers, uncompressed; above it the record is INVALID record.too_large. The outputs' max.message.bytes must exceed it by 64 KiB
  create:
    partitions: 12                        # what dedup topics ensure gives a topic that is missing; a clean topic gets as many as its raw one
    replication: 3                        # likewise; with fewer than three brokers it must be set
    raw_retention: 3d                     # longer than any outage you want to survive
    clean_retention: 7d                   # at least that of the raw topic
    duplicates_retention: 30d             # likewise
    dead_letter_retention: 30d            # likewise
processor:
  enabled: true                           # (later) false: no filter in this process
  sessions: 4                             # client sessions per process; of all processes together, more than there are raw partitions stay idle, and the log says so
  slot: auto                              # the number in the transactional ids and static members <group>-<slot>-<i>, different in each process. auto: the lowest that is free, held by an advisory lock on a connection of its own. Or a number, 0 to 9999, or $ordinal, the number that ends the host name (dedup-7 is 7): for StatefulSets, and behind PgBouncer in transaction mode, where auto is refused
  static_membership: true                 # a restarted process gets its partitions back at once; false: each stop leaves the group
  batch_records: 2000                     # per poll and Kafka transaction
  chunk_records: 500                      # per registration statement, at most 500: so long a ledger scope stays locked
  batch_wait: 20ms                        # wait at most this long to fill a batch
  stall_exit: 5m                          # no progress although the ledger answers: exit, so that the platform restarts the process
  shutdown_grace: 25s                     # for the batch in hand after SIGTERM
redis:
  addrs: []                               # must be set: one address is a single server, several are a Cluster, with redis.master_name they are Sentinels
  master_name: ""                         # of the Sentinels
  username: ""                            # ACL user; empty for default
  password: ""                            # or redis.password_file
  password_file: ""                       # instead of redis.password
  tls:
    enabled: false                        # TLS 1.2 or later, to Sentinels too
    ca_file: ""                           # who signed Redis's certificate; empty: the system's authorities
    cert_file: ""                         # our client certificate with its chain, where Redis demands one (tls-auth-clients yes)
    key_file: ""                          # its key
  prefix: 'dedup:'                        # of every key; the ledger's id follows it
  ttl_cap: 0                              # the longest a fact lives; 0: to the end of its window. A cap saves memory and changes no verdict
  timeout: 50ms                           # the filter never waits for Redis
  circuit:
    errors: 5                             # after so many errors in a row Redis is left alone
    open: 2s                              # for this long
  fast_queue: 1000000                     # rows of durability: fast that may wait for PostgreSQL; above it a call is answered as strict
postgres:
  url: ""                                 # must be set: postgres://dedup_app@db:5432/dedup; with standbys add ?target_session_attrs=read-write. TLS: sslmode (disable to verify-full; the default prefer checks no certificate), sslrootcert (who signed the server's certificate), sslcert and sslkey (our own)
  password_file: ""                       # instead of a password in the URL
  search_url: ""                          # a replica for searches, as postgres.url; empty: that one. Without a password of its own it has that of postgres.password_file
  pool:
    max: 12                               # connections; at least processor.sessions + 2. With processor.slot: auto there is one more beside them, which holds the slot
    lifetime: 30m                         # of a connection
    connect_timeout: 5s                   # of one attempt to connect
    tcp_user_timeout: 5s                  # unacknowledged data ends a connection (Linux)
  statement_cache: true                   # false behind PgBouncer in transaction mode
  lock_timeout: 5s                        # waiting for a ledger scope; then it is tried again. Below postgres.statement_timeout
  statement_timeout: 15s                  # then the statement is tried again
  require_sync_standby: false             # true: no start unless commits wait for a standby, and one is attached: it is waited for. dedup_app must be a member of pg_read_all_stats to see that
months:
  ahead: 3                                # month partitions made ahead
  keep: 14                                # months that must stay online, checked against the longest window. Nothing is dropped yet
  prefix_index: closed                    # closed or all months get an index for prefix search from dedup months ensure; all slows registration
sightings:
  keep_per_key: 100                       # repeats of a key that are kept one by one; later ones are only counted
  loop_threshold: 20                      # repeats of a key within an hour that make a retry loop
duplicates:
  payload_copies: 20                      # so many repeats of a message carry their payload, and so many changed ones; later ones have headers only, with dedup-payload: omitted. 0: none. At most sightings.keep_per_key
archive:
  enabled: false                          # (later) closed months go to object storage
  s3:
    endpoint: ""                          # (later) of the object storage
    bucket: ""                            # (later) where months go
    prefix: dedup                         # (later) of the objects' names
    region: ""                            # (later) of the bucket
    storage_class: STANDARD_IA            # (later) of the objects
    access_key_file: ""                   # (later) key of the storage
    secret_key_file: ""                   # (later) its secret
  keep: 10y                               # (later) how long objects are kept
metrics:
  scopes: 200                             # tenant/flow pairs of dedup_scope_messages_total: the first ones that come keep theirs until the process ends, the rest is counted as other. 0: no such metric
otel:
  endpoint: ""                            # (later) where traces go
  sample_ratio: 0                         # (later) how many of them
builtin_rules: true                       # the built-in rules follow yours; false: only yours, and a flow that none speaks of is INVALID flow.unknown
flows: []
  # Your rules come first. Built in, behind them:
  # - {match: '*:*', key: 'as2:*', window: 7d}
  # - {match: '*:*', key: 'as4:*', window: 30d}
  # - {match: '*:*', key: 'edifact:*', window: 60d}
  # - {match: '*:*', key: 'x12:*', window: 60d}
  # - {match: '*:*', key: '{ubl,cii,inv}:*', window: 90d}
  # - {match: '*:as2*', extractors: [header, edifact, x12, ubl, cii, as2]}
  # - {match: '*:as4*', extractors: [header, ubl, cii, sbdh, as4]}
  # - {match: '*:peppol*', extractors: [header, ubl, cii, sbdh], aliases: [sbdh]}
  # - {match: '*:*', mode: enforce, entry: auto, extractors: [header, auto], aliases: [], namespace: "", hash: raw, window: 30d, ttl_max: 400d, lenient: false, with_date: false, durability: strict, payload: full, sellers: [vat, reg, id, ep], scheme: format, cxml_order: false, message_level: interchange, json_pointers: [], file_pattern: "", oftp1: false}
