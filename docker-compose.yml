# Kafka, Redis, PostgreSQL and the filter, for one machine.
#
#   docker compose up                       everything; nothing else is needed
#   docker compose --profile sample up      sample messages too, and their outputs
#   docker compose --profile serve up       the API at 28081 too, with the token "local"
#   docker compose --profile folder up      sends the files put into deploy/compose/folder/in too
#   docker compose --profile archive up     archives old months to a volume too
#   docker compose --profile monitoring up  Prometheus at 29090 too, and Grafana at 23000
#
# Needs Compose 2; 1.29 needs up --build. All ports are on 127.0.0.1: Kafka 29092, Redis
# 26379, PostgreSQL 25432, the filter's health and metrics 28080; KAFKA_PORT,
# REDIS_PORT, POSTGRES_PORT and HTTP_PORT change them, and API_PORT, PROMETHEUS_PORT
# and GRAFANA_PORT those of the profiles. The passwords below are
# for this machine only: set POSTGRES_PASSWORD, DEDUP_OWNER_PASSWORD,
# DEDUP_APP_PASSWORD and DEDUP_READ_PASSWORD (letters and digits) before the
# first start for anything else. `docker compose down -v` removes the data.

x-dedup: &dedup
  image: dedup-ledger:local
  pull_policy: never # the migrate service builds it
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  kafka:
    image: apache/kafka:4.3.1
    environment:
      KAFKA_NODE_ID: "1"
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      # Clients connect to the advertised address, so containers and the host each
      # need a listener.
      KAFKA_LISTENERS: INTERNAL://:9092,EXTERNAL://:29092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka:9092,EXTERNAL://127.0.0.1:${KAFKA_PORT:-29092}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: "false"
      # Single broker: no replication, small internal topics.
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1"
      KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: "4"
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: "1"
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: "1"
      KAFKA_TRANSACTION_STATE_LOG_NUM_PARTITIONS: "4"
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: "1"
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: "1"
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: "0"
    ports: ["127.0.0.1:${KAFKA_PORT:-29092}:29092"]
    volumes: ["kafka:/var/lib/kafka/data"]
    healthcheck:
      test: [CMD, /opt/kafka/bin/kafka-broker-api-versions.sh, --bootstrap-server, "localhost:9092"]
      interval: 5s
      timeout: 20s
      retries: 24

  redis:
    image: redis:7.4.5-alpine
    # Persist the cache and refuse writes when full, because eviction is silent. Only
    # flows with durability: fast depend on this.
    command: [redis-server, --appendonly, "yes", --appendfsync, everysec, --maxmemory, 256mb, --maxmemory-policy, noeviction]
    ports: ["127.0.0.1:${REDIS_PORT:-26379}:6379"]
    volumes: ["redis:/data"]
    healthcheck:
      test: [CMD, redis-cli, ping]
      interval: 2s
      timeout: 5s
      retries: 30

  postgres:
    image: postgres:17.6-alpine
    # Rare checkpoints reduce full-page writes. WAL compression is off to save CPU.
    # Statements are too short for JIT or parallel workers. On a dedicated machine,
    # set shared_buffers to a quarter of memory to hold recent indexes.
    command:
      - postgres
      - -cshared_buffers=256MB
      - -cmax_wal_size=8GB
      - -ccheckpoint_timeout=30min
      - -cwal_compression=off
      - -cjit=off
      - -cmax_parallel_workers_per_gather=0
      - -csynchronous_commit=on
    environment:
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-local}
      DEDUP_OWNER_PASSWORD: ${DEDUP_OWNER_PASSWORD:-local}
      DEDUP_APP_PASSWORD: ${DEDUP_APP_PASSWORD:-local}
      DEDUP_READ_PASSWORD: ${DEDUP_READ_PASSWORD:-local}
    ports: ["127.0.0.1:${POSTGRES_PORT:-25432}:5432"]
    volumes:
      - postgres:/var/lib/postgresql/data
      - ./deploy/compose/roles.sh:/docker-entrypoint-initdb.d/roles.sh:ro
    healthcheck:
      # Use TCP: the temporary server that runs init scripts has no TCP listener.
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, dedup_app, -d, dedup]
      interval: 2s
      timeout: 5s
      retries: 60

  # Only this service builds the image, and its other users depend on it: parallel
  # builds of one tag can fail with "image already exists".
  migrate:
    <<: *dedup
    pull_policy: build # or `up` would keep the image from before a `git pull`
    build:
      context: .
      # minimal leaves out the demo; binary uses bin/dedup from `make build`
      target: ${DEDUP_TARGET:-minimal}
    command: [migrate, up, --skip-indexes]
    environment: &owner
      DEDUP_POSTGRES_URL: postgres://dedup_owner:${DEDUP_OWNER_PASSWORD:-local}@postgres:5432/dedup?sslmode=disable
    depends_on:
      postgres: {condition: service_healthy}

  # Builds the indexes of an upgrade. The filter does not wait for it.
  indexes:
    <<: *dedup
    command: [migrate, up]
    environment: *owner
    depends_on:
      migrate: {condition: service_completed_successfully}

  topics:
    <<: *dedup
    command: [topics, ensure, raw-ingest.as2]
    environment: &kafka
      # A new ledger gets `preset: hub` with splitting, so gateways write to
      # intake.raw-ingest.as2. Any other keeps its rules (deploy/README.md).
      DEDUP_PRESET: auto
      # Where topics have their IDs, as in raw-ingest.orders=dedup-key,raw-ingest.shop=/messageId.
      # An entry can have further members: payments={id: /eventId, tenant: header:tenant-id}.
      # deploy/README.md has the commands that add one.
      DEDUP_TOPICS_IDS: ${TOPIC_IDS:-}
      DEDUP_POSTGRES_URL: postgres://dedup_app:${DEDUP_APP_PASSWORD:-local}@postgres:5432/dedup?sslmode=disable
      DEDUP_KAFKA_BROKERS: kafka:9092
      DEDUP_TOPICS_CREATE_REPLICATION: "1"
      DEDUP_TOPICS_CREATE_PARTITIONS: "4"
    depends_on:
      kafka: {condition: service_healthy}
      migrate: {condition: service_completed_successfully}

  dedup:
    <<: *dedup
    command: [run]
    environment:
      <<: *kafka
      DEDUP_REDIS_ADDRS: redis:6379
      DEDUP_HTTP_OPS_LISTEN: ":9090"
    ports: ["127.0.0.1:${HTTP_PORT:-28080}:9090"]
    restart: unless-stopped
    stop_grace_period: 30s
    healthcheck:
      test: [CMD, /dedup, healthcheck]
      interval: 2s
      timeout: 5s
      retries: 30
    depends_on:
      migrate: {condition: service_completed_successfully}
      topics: {condition: service_completed_successfully}
      redis: {condition: service_healthy}

  # The API without the filter: docs/operator/sign-in-and-tokens.md.
  serve:
    <<: *dedup
    profiles: [serve]
    command: [serve]
    environment:
      <<: *kafka # the console compares and releases records
      DEDUP_REDIS_ADDRS: redis:6379
      DEDUP_HTTP_TOKENS_FILE: /etc/dedup/tokens.yaml
      DEDUP_ARCHIVE_DIR: /archive
    ports: ["127.0.0.1:${API_PORT:-28081}:8080"]
    volumes: ["archive:/archive:ro", "./deploy/compose/tokens.yaml:/etc/dedup/tokens.yaml:ro"]
    restart: unless-stopped
    healthcheck:
      test: [CMD, /dedup, healthcheck]
      interval: 2s
      timeout: 5s
      retries: 30
    depends_on:
      migrate: {condition: service_completed_successfully}
      topics: {condition: service_completed_successfully}
      redis: {condition: service_healthy}

  # A watched folder: docs/engineer/connect-a-gateway.md. FOLDER names another one that has a subfolder "in",
  # FOLDER_USER the ID of its owner, and FOLDER_PORT the port of the metrics.
  # FOLDER_SENDER='{1}' names each file's partner after its subfolder.
  folder:
    <<: *dedup
    profiles: [folder]
    user: "${FOLDER_USER:-1000}"
    command: [send, /folder/in, --watch, --done, /folder/done, --topic, raw-ingest.as2, --scope, "${FOLDER_SCOPE:-acme:sftp}", "--sender=${FOLDER_SENDER:-}", --listen, ":8080"]
    environment: *kafka
    ports: ["127.0.0.1:${FOLDER_PORT:-28082}:8080"]
    volumes: ["${FOLDER:-./deploy/compose/folder}:/folder"] # one mount, because files are renamed
    restart: unless-stopped
    depends_on:
      topics: {condition: service_completed_successfully}

  # One run per start: docs/auditor/archive-and-erase.md.
  archive:
    <<: *dedup
    profiles: [archive]
    command: [archive, run]
    environment:
      DEDUP_POSTGRES_URL: postgres://dedup_owner:${DEDUP_OWNER_PASSWORD:-local}@postgres:5432/dedup?sslmode=disable
      DEDUP_ARCHIVE_DIR: /archive
    volumes: ["archive:/archive"]
    depends_on:
      migrate: {condition: service_completed_successfully}
      archive-volume: {condition: service_completed_successfully}

  # A new volume belongs to root, and the program's image has no chown.
  archive-volume:
    profiles: [archive]
    image: redis:7.4.5-alpine
    entrypoint: [chown, "65532:65532", /archive]
    volumes: ["archive:/archive"]

  # Rules and alerts, without an Alertmanager: they show at /alerts.
  prometheus:
    profiles: [monitoring]
    image: prom/prometheus:v3.5.0
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-29090}:9090"]
    volumes: ["./deploy/prometheus:/etc/prometheus:ro", "prometheus:/prometheus"]

  # Opens on the dashboard, without a login.
  grafana:
    profiles: [monitoring]
    image: grafana/grafana:12.1.0
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_PATHS_PROVISIONING: /etc/dedup/grafana/provisioning
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/dedup/grafana/dashboard.json
    ports: ["127.0.0.1:${GRAFANA_PORT:-23000}:3000"]
    volumes: ["./deploy/grafana:/etc/dedup/grafana:ro"]

  # Sends the messages of deploy/compose/sample.tsv, once per start.
  sample-producer:
    profiles: [sample]
    image: apache/kafka:4.3.1
    entrypoint: [/bin/bash, /sample/produce.sh]
    volumes: ["./deploy/compose:/sample:ro"]
    depends_on:
      dedup: {condition: service_healthy}

  # Print the output records with their headers.
  clean: &reader
    <<: *dedup
    profiles: [sample]
    command: [topics, tail, clean.as2, -n, "1000", -f, -v]
    environment:
      DEDUP_KAFKA_BROKERS: kafka:9092
    depends_on:
      topics: {condition: service_completed_successfully}
  duplicates:
    <<: *reader
    command: [topics, tail, duplicates, -n, "1000", -f, -v]

volumes:
  archive:
  kafka:
  redis:
  postgres:
  prometheus:
