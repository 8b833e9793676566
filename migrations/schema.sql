-- Today's types, tables, indexes and triggers. Generated from a migrated database by `make generate`.
-- It is for reading: README.md explains the columns, and current/ has the functions. Install with `dedup migrate up`.
-- The month partitions are left out, with the index of payload hashes that each gets from current/upkeep.

CREATE TYPE dedup_adopted AS (
    "from" jsonb,
    "to"   text
);

CREATE TYPE dedup_advance AS (
    topic      uuid,
    partition  integer,
    claim      uuid,
    seq        bigint,
    d_epoch    integer,
    d_offset   bigint,
    new_epoch  integer,
    new_offset bigint,
    w_epoch    integer,
    w_offset   bigint,
    min_epoch  integer,
    min_offset bigint,
    outputs    text
);

CREATE TYPE dedup_change AS (
    kind      text,
    place     text,
    skipped   jsonb,
    adopted   jsonb,
    cancelled text
);

CREATE TYPE dedup_difference AS (
    reason   text,
    expected boolean
);

CREATE TYPE dedup_facts AS (
    nth             integer,
    head            integer,
    hash_ids        integer[],
    version_again   boolean,
    bytes_again     boolean,
    envelope_again  boolean,
    own             boolean,
    decided_as      text,
    observed_first  boolean,
    same_envelope   boolean,
    item_at         timestamptz,
    open_item_at    timestamptz,
    bytes_in_review boolean,
    delivered       boolean,
    replaced_at     timestamptz,
    release_modes   text[],
    other_document  boolean,
    aliases         text
);

CREATE TYPE dedup_gone AS (
    delivered     boolean,
    only_observed boolean,
    wanted        text,
    rejected_at   timestamptz
);

CREATE TYPE dedup_item AS (
    "topicId"   uuid,
    topic       text,
    partition   integer,
    "offset"    bigint,
    "seenAt"    timestamptz,
    "hashRules" text,
    equals      text,
    mode        text,
    canonical   text
);

CREATE TYPE dedup_item_pair AS (
    first dedup_item,
    later dedup_item,
    equal boolean
);

CREATE TYPE dedup_item_results AS (
    "rulesAt" timestamptz,
    items     dedup_item[],
    pairs     dedup_item_pair[]
);

CREATE TYPE dedup_left AS (
    line          integer,
    first_seen_at timestamptz,
    drift         boolean,
    key           text
);

CREATE TYPE dedup_line AS (
    nth            integer,
    line           integer,
    head           integer,
    scope_nth      integer,
    h              bigint,
    bytes          bigint,
    "offset"       bigint,
    seconds        integer,
    epoch          integer,
    partition      integer,
    topic          uuid,
    account        text COLLATE "C",
    scope          text COLLATE "C",
    key            text COLLATE "C",
    payload        bytea,
    mode           text COLLATE "C",
    canonical      bytea,
    source         text COLLATE "C",
    client         text COLLATE "C",
    attempt        text COLLATE "C",
    reason         text COLLATE "C",
    alias_of       text COLLATE "C",
    kind           text COLLATE "C",
    envelope       text COLLATE "C",
    number         text COLLATE "C",
    file           text COLLATE "C",
    observed_flows text COLLATE "C",
    source_name    text COLLATE "C",
    sender         text COLLATE "C",
    record_time    timestamptz,
    record_clock   boolean,
    observed       boolean,
    hash_revised   boolean,
    on_drift       text COLLATE "C",
    accounts_hash  text COLLATE "C",
    sent_by        text COLLATE "C",
    feed           text COLLATE "C",
    copy_key       text COLLATE "C",
    dated          text COLLATE "C",
    other_year     text COLLATE "C",
    other_year_h   bigint,
    peers          text COLLATE "C",
    held_as        text COLLATE "C",
    issued         text COLLATE "C",
    enclosed       boolean
);

CREATE TYPE dedup_match AS (
    line    integer,
    head    integer,
    hit     integer,
    matched text COLLATE "C"
);

CREATE TYPE dedup_output AS (
    line          integer,
    topic         uuid,
    partition     integer,
    epoch         integer,
    "offset"      bigint,
    counted       boolean,
    observed      boolean,
    h             bigint,
    bytes         bigint,
    first_seen_at timestamptz,
    expires_at    timestamptz,
    record_time   timestamptz,
    window_end    timestamptz,
    status        text,
    reason        text,
    account       text,
    source        text,
    scope         text,
    key           text,
    matched       text,
    payload       bytea,
    mode          text,
    canonical     bytea,
    document      text,
    aliases       text[],
    alias_h       bigint[]
);

CREATE TYPE dedup_output_event AS (
    line        integer,
    place       tid,
    ordinal     bigint,
    message_key text
);

CREATE TYPE dedup_output_key AS (
    line        integer,
    is_primary  boolean,
    by_window   boolean,
    h           bigint,
    start       timestamptz,
    reopened_at timestamptz,
    key         text
);

CREATE TYPE dedup_pending AS (
    head         integer,
    lines        integer[],
    delivered    integer[],
    enforced     integer[],
    last_line    integer,
    kinds        text,
    in_review    integer[],
    changes_back integer[]
);

CREATE TYPE dedup_purgeable AS (
    place         tid,
    version       xid,
    at            timestamptz,
    scope         text COLLATE "C",
    key           text COLLATE "C",
    first_seen_at timestamptz
);

CREATE TYPE dedup_request AS (
    id             uuid,
    is_release     boolean,
    account        text,
    scope          text,
    key            text,
    matched        text,
    first_seen_at  timestamptz,
    expires_at     timestamptz,
    row_key        text,
    payload        bytea,
    topic          text,
    topic_id       uuid,
    partition      integer,
    "offset"       bigint,
    expect_state   text,
    again          boolean,
    as_is          boolean,
    equal_file     boolean,
    repeats        uuid,
    registered_at  timestamptz,
    sent_at        timestamptz,
    to_topic_id    uuid,
    to_partition   integer,
    to_offset      bigint,
    document_scope text,
    flow           text,
    keys           text[],
    seconds        bigint,
    mode           text,
    canonical      bytea,
    document_kind  text,
    envelope       text,
    elsewhere      dedup_row_name[],
    observed       text[],
    document_date  text,
    sender         text,
    feed           text,
    source_name    text,
    reports_state  boolean,
    record_time    timestamptz,
    compared       jsonb,
    revised        boolean,
    nth            integer,
    stored_state   text,
    queued_at      timestamptz,
    since          timestamptz,
    place          tid,
    seen_at        timestamptz,
    item_state     text,
    decided_by     jsonb,
    reason         text,
    event_matched  text,
    neighbor       boolean,
    shared         text,
    own_row_at     timestamptz,
    how            text,
    delivered_at   timestamptz,
    change_back    boolean,
    compare        jsonb,
    caution        text,
    closes_as      text
);

CREATE TYPE dedup_retry AS (
    line    integer,
    status  smallint,
    reason  text COLLATE "C",
    repeat  bigint,
    matched text COLLATE "C",
    stored  dedup_row
);

CREATE TYPE dedup_row AS (
    nth           integer,
    place         tid,
    first_seen_at timestamptz,
    expires_at    timestamptz,
    retry_count   bigint,
    drift_count   bigint,
    gate          smallint,
    topic         uuid,
    partition     integer,
    epoch         integer,
    "offset"      bigint,
    client        text COLLATE "C",
    attempt       text COLLATE "C",
    payload       bytea,
    canonical     bytea,
    mode          text COLLATE "C",
    key           text COLLATE "C",
    alias_of      text COLLATE "C"
);

CREATE TYPE dedup_row_name AS (
    scope text,
    key   text
);

CREATE TYPE dedup_skipped AS (
    "topicId" uuid,
    partition integer
);

CREATE TYPE dedup_total AS (
    account text COLLATE "C",
    records bigint,
    bytes   bigint
);

CREATE TYPE dedup_verdict AS (
    line      integer,
    head      integer,
    hit       integer,
    adds      boolean,
    matched   text COLLATE "C",
    fresh     boolean,
    status    text COLLATE "C",
    reason    text COLLATE "C",
    row_first timestamptz,
    row_key   text COLLATE "C"
);

CREATE TABLE dedup_action (
    id     bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
    at     timestamptz NOT NULL DEFAULT clock_timestamp(),
    actor  text COLLATE "C" NOT NULL,
    kind   character varying(40) COLLATE "C" NOT NULL,
    scope  character varying(81) COLLATE "C",
    key    character varying(200) COLLATE "C",
    place  character varying(300) COLLATE "C",
    reason text COLLATE "C" NOT NULL,
    detail jsonb NOT NULL DEFAULT '{}'::jsonb,
    CONSTRAINT dedup_action_pkey PRIMARY KEY (id)
);
CREATE INDEX dedup_action_key ON dedup_action USING btree (scope, key);
CREATE TRIGGER dedup_answered AFTER INSERT ON dedup_action FOR EACH ROW WHEN (new.kind::text = 'feed.answer'::text) EXECUTE FUNCTION dedup_decided();
CREATE TRIGGER dedup_decided AFTER INSERT ON dedup_action FOR EACH ROW WHEN (new.kind::text = ANY (ARRAY['config.activate'::character varying, 'reopen'::character varying, 'tenant.erase'::character varying, 'skip'::character varying, 'adopt'::character varying, 'replay'::character varying, 'secret.renew'::character varying]::text[])) EXECUTE FUNCTION dedup_decided();
CREATE TRIGGER dedup_dismissed AFTER INSERT ON dedup_action FOR EACH ROW WHEN (new.kind::text = 'dismiss'::text) EXECUTE FUNCTION dedup_decided();
CREATE TRIGGER dedup_erase_guard BEFORE INSERT ON dedup_action FOR EACH ROW WHEN (new.kind::text = 'tenant.erase'::text AND (new.detail ->> 'state'::text) = 'begun'::text) EXECUTE FUNCTION dedup_erase_guard();
CREATE TRIGGER dedup_hold_changed AFTER INSERT ON dedup_action FOR EACH ROW WHEN (new.kind::text = 'tenant.hold'::text AND (new.detail ->> 'state'::text) = 'begun'::text OR new.kind::text = 'tenant.release'::text AND (new.detail ->> 'state'::text) = 'done'::text) EXECUTE FUNCTION dedup_decided();
CREATE TRIGGER dedup_in_order BEFORE INSERT ON dedup_action FOR EACH ROW WHEN ((new.kind::text = ANY (ARRAY['config.activate'::character varying, 'feed.answer'::character varying, 'tenant.hold'::character varying, 'tenant.release'::character varying, 'tenant.reinstate'::character varying]::text[])) AND NOT new.detail ?| '{fromReceipt,moved}'::text[]) EXECUTE FUNCTION dedup_in_order();
CREATE TRIGGER dedup_reinstated AFTER INSERT ON dedup_action FOR EACH ROW WHEN (new.kind::text = 'tenant.reinstate'::text) EXECUTE FUNCTION dedup_decided();
CREATE TRIGGER dedup_rejected AFTER INSERT ON dedup_action FOR EACH ROW WHEN (new.kind::text = 'reject'::text) EXECUTE FUNCTION dedup_decided();

CREATE TABLE dedup_archive (
    created_at   timestamptz NOT NULL,
    sequence     bigint NOT NULL,
    part         bigint NOT NULL,
    month        text COLLATE "C",
    state        text COLLATE "C" NOT NULL,
    sha256       text COLLATE "C" NOT NULL,
    retain_until timestamptz,
    expired      boolean NOT NULL DEFAULT false,
    CONSTRAINT dedup_archive_pkey PRIMARY KEY (sequence),
    CONSTRAINT dedup_archive_state CHECK (state = ANY (ARRAY['exported'::text, 'archived'::text, 'replaced'::text, 'erasure'::text]))
);

CREATE TABLE dedup_archive_change (
    month text COLLATE "C" NOT NULL,
    CONSTRAINT dedup_archive_change_pkey PRIMARY KEY (month)
);

CREATE TABLE dedup_archive_file (
    row_count     bigint NOT NULL,
    bytes         bigint NOT NULL,
    sequence      bigint NOT NULL,
    ordinal       bigint NOT NULL,
    first_ordinal bigint NOT NULL,
    kind          text COLLATE "C" NOT NULL,
    tenant        text COLLATE "C" NOT NULL,
    sha256        text COLLATE "C" NOT NULL,
    CONSTRAINT dedup_archive_file_pkey PRIMARY KEY (sequence, ordinal)
);
CREATE INDEX dedup_archive_file_tenant ON dedup_archive_file USING btree (tenant, sequence);

CREATE TABLE dedup_archive_owner (
    custody        bigint NOT NULL DEFAULT 0,
    one            boolean NOT NULL DEFAULT true,
    custody_sha256 text COLLATE "C" NOT NULL DEFAULT ''::text,
    database_id    text COLLATE "C" NOT NULL DEFAULT ''::text,
    server_id      text COLLATE "C" NOT NULL DEFAULT ''::text,
    addresses      text[] COLLATE "C" NOT NULL DEFAULT '{}'::text[],
    pending        text[] COLLATE "C" NOT NULL DEFAULT '{}'::text[],
    CONSTRAINT dedup_archive_owner_one CHECK (one),
    CONSTRAINT dedup_archive_owner_pkey PRIMARY KEY (one)
);

CREATE TABLE dedup_bloom (
    index_file oid NOT NULL,
    pages      bigint NOT NULL,
    CONSTRAINT dedup_bloom_pkey PRIMARY KEY (index_file)
);

CREATE TABLE dedup_caught_up (
    caught_up_at timestamptz NOT NULL,
    group_name   text COLLATE "C" NOT NULL,
    CONSTRAINT dedup_caught_up_pkey PRIMARY KEY (group_name)
);

CREATE TABLE dedup_comparison (
    seen_at    timestamptz NOT NULL,
    topic      uuid NOT NULL,
    "offset"   bigint NOT NULL,
    partition  integer NOT NULL,
    account    text COLLATE "C" NOT NULL,
    hash_rules text COLLATE "C" NOT NULL,
    CONSTRAINT dedup_comparison_pkey PRIMARY KEY (topic, partition, "offset", seen_at)
);
CREATE INDEX dedup_comparison_rules ON dedup_comparison USING btree (account, hash_rules, topic, partition, "offset", seen_at);

CREATE TABLE dedup_day (
    day       timestamptz NOT NULL,
    summed_at timestamptz NOT NULL DEFAULT now(),
    count     bigint NOT NULL,
    bytes     bigint NOT NULL,
    scope     character varying(81) COLLATE "C" NOT NULL,
    status    character varying(7) COLLATE "C" NOT NULL,
    versions  bigint,
    repeats   bigint,
    unknown   bigint,
    CONSTRAINT dedup_day_pkey PRIMARY KEY (scope, day, status)
) WITH (fillfactor=50);
CREATE INDEX dedup_day_time ON dedup_day USING btree (day) WHERE status::text ~~ '%'::text;

CREATE TABLE dedup_day_change (
    day  timestamptz NOT NULL,
    xact xid8 NOT NULL DEFAULT pg_current_xact_id(),
    CONSTRAINT dedup_day_change_pkey PRIMARY KEY (day, xact)
);

CREATE TABLE dedup_decision (
    id          uuid NOT NULL,
    kind        character varying(40) COLLATE "C" NOT NULL,
    doc         jsonb,
    written_to  text COLLATE "C" NOT NULL DEFAULT ''::text,
    erase_table text COLLATE "C",
    erase_page  bigint NOT NULL DEFAULT 0,
    item_state  text COLLATE "C",
    item_action bigint,
    CONSTRAINT dedup_decision_pkey PRIMARY KEY (id)
);
CREATE INDEX dedup_decision_answer ON dedup_decision USING btree ((doc ->> 'key'::text)) WHERE (doc ->> 'key'::text) ~~ 'feed:%'::text;
CREATE INDEX dedup_decision_content ON dedup_decision USING btree ((doc ->> 'key'::text)) WHERE (doc ->> 'key'::text) ~~ 'content:%'::text;
CREATE INDEX dedup_decision_dismissed ON dedup_decision USING btree (COALESCE(doc #>> '{dismissed,rejection}'::text[], doc #>> '{dismissed,origin}'::text[])) WHERE kind::text = 'dismiss'::text;
CREATE INDEX dedup_decision_erasing ON dedup_decision USING btree (id) WHERE erase_table IS NOT NULL;
CREATE INDEX dedup_decision_file ON dedup_decision USING btree (decode(doc #>> '{rejected,version}'::text[], 'hex'::text)) WHERE (doc ->> 'key'::text) ~~ 'file:%'::text AND doc ? 'rejected'::text;
CREATE INDEX dedup_decision_kind ON dedup_decision USING btree (kind);
CREATE INDEX dedup_decision_open ON dedup_decision USING btree ((doc #>> '{rejected,version}'::text[])) WHERE item_state = 'open'::text;
CREATE INDEX dedup_decision_payload ON dedup_decision USING btree ((doc #>> '{rejected,sha256}'::text[])) WHERE kind::text = 'reject'::text;
CREATE INDEX dedup_decision_record ON dedup_decision USING btree (((doc #>> '{rejected,topic}'::text[])::uuid), ((doc #>> '{rejected,offset}'::text[])::bigint));
CREATE INDEX dedup_decision_tenant ON dedup_decision USING btree (split_part(doc ->> 'scope'::text, ':'::text, 1)) WHERE item_state = 'open'::text;
CREATE INDEX dedup_decision_written ON dedup_decision USING btree (written_to);
CREATE TRIGGER dedup_rejection_changed AFTER UPDATE OF item_state ON dedup_decision FOR EACH ROW WHEN (old.item_state IS DISTINCT FROM new.item_state AND ('open'::text = old.item_state OR 'open'::text = new.item_state)) EXECUTE FUNCTION dedup_rejection_changed();
CREATE TRIGGER dedup_rejection_opened AFTER INSERT ON dedup_decision FOR EACH ROW WHEN (new.item_state = 'open'::text) EXECUTE FUNCTION dedup_rejection_changed();

CREATE TABLE dedup_destination (
    imported    boolean NOT NULL DEFAULT false,
    tenant_flow text COLLATE "C" NOT NULL,
    topic       text COLLATE "C" NOT NULL,
    scope       text COLLATE "C" NOT NULL,
    clean       text COLLATE "C" NOT NULL,
    since       timestamptz NOT NULL DEFAULT '1970-01-01 00:00:00+00'::timestamp with time zone,
    may_succeed boolean NOT NULL DEFAULT false,
    CONSTRAINT dedup_destination_owned FOREIGN KEY (scope, clean) REFERENCES dedup_scope_owner(scope, clean) ON UPDATE CASCADE,
    CONSTRAINT dedup_destination_pkey PRIMARY KEY (tenant_flow, topic)
);
CREATE INDEX dedup_destination_owner ON dedup_destination USING btree (scope, clean);

/* VIEW dedup_event (
    seen_at           timestamptz,
    row_first_seen_at timestamptz,
    origin_offset     bigint,
    origin_partition  integer,
    origin_epoch      integer,
    origin_gate       smallint,
    origin_topic      uuid,
    scope             character varying(81) COLLATE "C",
    key               character varying(200) COLLATE "C",
    status            character varying(7) COLLATE "C",
    state             character varying(9) COLLATE "C",
    reason            character varying(64) COLLATE "C",
    payload_sha256    bytea,
    source_service    character varying(40) COLLATE "C",
    flow              character varying(40) COLLATE "C",
    origin_client     character varying(200) COLLATE "C",
    origin_attempt    character varying(200) COLLATE "C",
    row_key           character varying(200) COLLATE "C",
    matched           character varying(200) COLLATE "C",
    action            bigint,
    record_time       timestamptz,
    canonical_sha256  bytea,
    hash_mode         character varying(40) COLLATE "C",
    retry_number      bigint,
    aliases           text COLLATE "C",
    delivered_as      character varying(8) COLLATE "C",
    sender            text COLLATE "C",
    own_number        text COLLATE "C",
    document_kind     text COLLATE "C",
    envelope          text COLLATE "C",
    file_hash         bytea,
    source_name       text COLLATE "C",
    accounts_hash     text COLLATE "C",
    sent_by           text COLLATE "C",
    feed              text COLLATE "C"
) */

CREATE TABLE dedup_flush (
    number     bigint NOT NULL,
    flushed_at timestamptz NOT NULL,
    process    uuid NOT NULL,
    CONSTRAINT dedup_flush_pkey PRIMARY KEY (process)
) WITH (fillfactor=50);

CREATE TABLE dedup_gap (
    id              bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
    found_at        timestamptz NOT NULL,
    from_offset     bigint NOT NULL,
    to_offset       bigint NOT NULL,
    acknowledged_at timestamptz,
    partition       integer NOT NULL,
    from_epoch      integer NOT NULL,
    to_epoch        integer NOT NULL,
    topic_id        uuid NOT NULL,
    kind            character varying(20) COLLATE "C" NOT NULL,
    note            text COLLATE "C",
    action          bigint,
    CONSTRAINT dedup_gap_kind CHECK (kind::text = ANY (ARRAY['log_start'::character varying, 'epoch'::character varying, 'skip'::character varying, 'retired'::character varying, 'no_output'::character varying]::text[])),
    CONSTRAINT dedup_gap_once UNIQUE (topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind),
    CONSTRAINT dedup_gap_pkey PRIMARY KEY (id)
);
CREATE TRIGGER dedup_gap_found AFTER INSERT ON dedup_gap FOR EACH ROW EXECUTE FUNCTION dedup_gap_found();

CREATE TABLE dedup_handled (
    hour    timestamptz NOT NULL,
    count   bigint NOT NULL,
    scope   text COLLATE "C" NOT NULL,
    kind    text COLLATE "C" NOT NULL,
    receipt text COLLATE "C"
);
CREATE INDEX dedup_handled_lost ON dedup_handled USING btree (hour) WHERE kind ~~ 'lost%'::text;
CREATE INDEX dedup_handled_scope ON dedup_handled USING btree (scope, hour);
CREATE UNIQUE INDEX dedup_handled_receipt ON dedup_handled USING btree (receipt, scope) WHERE receipt IS NOT NULL;

CREATE TABLE dedup_home (
    copied_at         timestamptz,
    cache_id          uuid,
    one               boolean NOT NULL DEFAULT true,
    beside            boolean NOT NULL DEFAULT false,
    database_id       text COLLATE "C" NOT NULL DEFAULT ''::text,
    server_id         text COLLATE "C" NOT NULL DEFAULT ''::text,
    addresses         text[] COLLATE "C" NOT NULL DEFAULT '{}'::text[],
    archives          text[] COLLATE "C" NOT NULL DEFAULT '{}'::text[],
    originals         uuid[] NOT NULL DEFAULT '{}'::uuid[],
    their_archives    text[] COLLATE "C" NOT NULL DEFAULT '{}'::text[],
    generation        bigint NOT NULL DEFAULT 0,
    newest_generation bigint NOT NULL DEFAULT 0,
    beside_mark       uuid,
    former_servers    text[] COLLATE "C" NOT NULL DEFAULT '{}'::text[],
    CONSTRAINT dedup_home_one CHECK (one),
    CONSTRAINT dedup_home_pkey PRIMARY KEY (one)
);

CREATE TABLE dedup_hour (
    hour      timestamptz NOT NULL,
    count     bigint NOT NULL,
    bytes     bigint NOT NULL,
    scope     character varying(81) COLLATE "C" NOT NULL,
    status    character varying(7) COLLATE "C" NOT NULL,
    versions  bigint,
    repeats   bigint,
    observed  bigint,
    requests  bigint,
    whole_day boolean,
    CONSTRAINT dedup_hour_pkey PRIMARY KEY (scope, hour, status),
    CONSTRAINT dedup_hour_status CHECK (status::text = ANY (ARRAY['NEW'::character varying, 'SEEN'::character varying, 'DRIFT'::character varying, 'INVALID'::character varying]::text[]))
) WITH (fillfactor=50);
CREATE INDEX dedup_hour_time ON dedup_hour USING btree (hour) WHERE status::text ~~ '%'::text;
CREATE TRIGGER dedup_hours_deleted AFTER DELETE ON dedup_hour REFERENCING OLD TABLE AS deleted FOR EACH STATEMENT EXECUTE FUNCTION dedup_hours_deleted();

CREATE TABLE dedup_id_check (
    first_offset bigint NOT NULL DEFAULT 0,
    end_offset   bigint NOT NULL DEFAULT 0,
    topic        text COLLATE "C" NOT NULL,
    entry        text COLLATE "C" NOT NULL DEFAULT ''::text,
    settings     text COLLATE "C" NOT NULL DEFAULT ''::text,
    finding      text COLLATE "C" NOT NULL DEFAULT ''::text,
    accepted     text COLLATE "C" NOT NULL DEFAULT ''::text,
    ignored      text[] COLLATE "C" NOT NULL DEFAULT '{}'::text[],
    CONSTRAINT dedup_id_check_pkey PRIMARY KEY (topic)
);

CREATE TABLE dedup_journal (
    next_offset     bigint NOT NULL,
    topic_id        uuid NOT NULL,
    decision_offset bigint NOT NULL DEFAULT 0,
    CONSTRAINT dedup_journal_pkey PRIMARY KEY (topic_id)
);

CREATE TABLE dedup_lease (
    expires_at timestamptz NOT NULL,
    holder     uuid NOT NULL,
    name       text COLLATE "C" NOT NULL,
    CONSTRAINT dedup_lease_pkey PRIMARY KEY (name)
);

CREATE TABLE dedup_ledger (
    h                bigint NOT NULL,
    first_seen_at    timestamptz NOT NULL,
    last_seen_at     timestamptz NOT NULL,
    expires_at       timestamptz NOT NULL,
    closed_at        timestamptz,
    retry_count      bigint NOT NULL DEFAULT 0,
    drift_count      bigint NOT NULL DEFAULT 0,
    origin_offset    bigint,
    origin_partition integer,
    origin_epoch     integer,
    origin_gate      smallint NOT NULL,
    origin_topic     uuid,
    scope            character varying(81) COLLATE "C" NOT NULL,
    key              character varying(200) COLLATE "C" NOT NULL,
    payload_sha256   bytea NOT NULL,
    canonical_sha256 bytea,
    hash_mode        character varying(40) COLLATE "C" NOT NULL,
    source_service   character varying(40) COLLATE "C",
    flow             character varying(40) COLLATE "C" NOT NULL,
    origin_client    character varying(200) COLLATE "C",
    origin_attempt   character varying(200) COLLATE "C",
    closed_by        character varying(64) COLLATE "C",
    alias_of         character varying(200) COLLATE "C",
    record_time      timestamptz,
    window_end       timestamptz,
    document_kind    text COLLATE "C",
    envelope         text COLLATE "C",
    file_hash        bytea,
    source_name      text COLLATE "C",
    accounts_hash    text COLLATE "C",
    sent_by          text COLLATE "C",
    feed             text COLLATE "C",
    document_date    date,
    CONSTRAINT dedup_ledger_closed CHECK ((closed_at IS NULL) = (closed_by IS NULL)),
    CONSTRAINT dedup_ledger_hash CHECK (octet_length(payload_sha256) = 32),
    CONSTRAINT dedup_ledger_origin CHECK ((origin_gate = 1) = (origin_topic IS NOT NULL AND origin_partition IS NOT NULL AND origin_epoch IS NOT NULL AND origin_offset IS NOT NULL)),
    CONSTRAINT dedup_ledger_window CHECK (expires_at > first_seen_at)
) PARTITION BY RANGE (first_seen_at);
CREATE INDEX dedup_ledger_alias ON ONLY dedup_ledger USING btree (first_seen_at) WHERE alias_of IS NOT NULL;
CREATE INDEX dedup_ledger_envelope ON ONLY dedup_ledger USING btree (envelope) WHERE envelope IS NOT NULL;
CREATE INDEX dedup_ledger_feed ON ONLY dedup_ledger USING btree (feed, first_seen_at) WHERE feed IS NOT NULL;
CREATE INDEX dedup_ledger_file ON ONLY dedup_ledger USING btree (file_hash) WHERE file_hash IS NOT NULL;
CREATE INDEX dedup_ledger_h ON ONLY dedup_ledger USING hash (h);
CREATE INDEX dedup_ledger_origin ON ONLY dedup_ledger USING btree ((uuid_hash_extended(origin_topic, origin_partition::bigint) / 2 + origin_offset / 256)) WHERE origin_topic IS NOT NULL;
CREATE INDEX dedup_ledger_windows ON ONLY dedup_ledger USING btree ((h + 0), window_end) WHERE window_end IS NOT NULL;

/* VIEW dedup_ledger_v (
    scope            character varying(81) COLLATE "C",
    key              character varying(200) COLLATE "C",
    flow             character varying(40) COLLATE "C",
    source_service   character varying(40) COLLATE "C",
    payload_sha256   text,
    canonical_sha256 text,
    hash_mode        character varying(40) COLLATE "C",
    first_seen_at    timestamptz,
    last_seen_at     timestamptz,
    expires_at       timestamptz,
    closed_at        timestamptz,
    closed_by        character varying(64) COLLATE "C",
    live             boolean,
    retry_count      bigint,
    drift_count      bigint,
    alias_of         character varying(200) COLLATE "C",
    origin           text COLLATE "C"
) */

CREATE TABLE dedup_merged (
    merged_to timestamptz NOT NULL,
    CONSTRAINT dedup_merged_pkey PRIMARY KEY (merged_to)
);

CREATE TABLE dedup_meta (
    one               boolean NOT NULL DEFAULT true,
    ledger_id         uuid NOT NULL DEFAULT gen_random_uuid(),
    fingerprint       text COLLATE "C",
    witness_kafka     bigint NOT NULL DEFAULT 0,
    witness_api       bigint NOT NULL DEFAULT 0,
    witness_last_at   timestamptz,
    witness_last      text COLLATE "C",
    runs_from         bigint NOT NULL DEFAULT 6,
    rules             jsonb,
    rules_at          timestamptz,
    functions_version bigint NOT NULL DEFAULT 49,
    hashes_revised_at timestamptz NOT NULL DEFAULT now(),
    schema_version    bigint NOT NULL DEFAULT 0,
    functions         text[] NOT NULL DEFAULT '{}'::text[],
    app_functions     text[] NOT NULL DEFAULT '{}'::text[],
    format1_until     timestamptz,
    CONSTRAINT dedup_meta_one CHECK (one),
    CONSTRAINT dedup_meta_pkey PRIMARY KEY (one)
);

CREATE TABLE dedup_migration (
    id         integer NOT NULL GENERATED BY DEFAULT AS IDENTITY,
    version_id bigint NOT NULL,
    is_applied boolean NOT NULL,
    tstamp     timestamp without time zone NOT NULL DEFAULT now(),
    CONSTRAINT dedup_migration_pkey PRIMARY KEY (id)
);

CREATE TABLE dedup_outdated_cache (
    tenant_digest bigint NOT NULL,
    first_seen_to timestamptz NOT NULL,
    CONSTRAINT dedup_outdated_cache_pkey PRIMARY KEY (tenant_digest)
);

CREATE TABLE dedup_pack (
    seen_at          timestamptz NOT NULL,
    expires_at       timestamptz NOT NULL,
    origin_block     bigint NOT NULL,
    origin_partition integer NOT NULL,
    origin_epoch     integer NOT NULL,
    origin_topic     uuid NOT NULL,
    scope            character varying(81) COLLATE "C" NOT NULL,
    flow             character varying(40) COLLATE "C" NOT NULL,
    source_service   character varying(40) COLLATE "C",
    origin_offsets   bigint[] NOT NULL,
    retry_numbers    integer[] NOT NULL,
    row_firsts       timestamptz[] NOT NULL,
    record_times     timestamptz[] NOT NULL,
    terms            tsvector NOT NULL,
    payloads         bytea[] NOT NULL,
    keys             character varying(200)[] COLLATE "C" NOT NULL
) PARTITION BY RANGE (seen_at);
CREATE INDEX dedup_pack_origin ON ONLY dedup_pack USING btree ((uuid_hash_extended(origin_topic, origin_partition::bigint) / 2 + origin_block));
CREATE INDEX dedup_pack_scope ON ONLY dedup_pack USING btree (scope, seen_at) WHERE flow::text ~~ '%'::text;
CREATE INDEX dedup_pack_seen ON ONLY dedup_pack USING btree (seen_at) WHERE flow::text ~~ '%'::text;
CREATE INDEX dedup_pack_terms ON ONLY dedup_pack USING gin (terms) WITH (gin_pending_list_limit='256');
CREATE TRIGGER dedup_event_changed AFTER DELETE ON dedup_pack FOR EACH ROW EXECUTE FUNCTION dedup_event_changed();
CREATE TRIGGER dedup_event_late AFTER INSERT ON dedup_pack FOR EACH ROW WHEN (new.seen_at < (statement_timestamp() - '00:00:03'::interval)) EXECUTE FUNCTION dedup_event_changed();

/* VIEW dedup_packed (
    seen_at           timestamptz,
    row_first_seen_at timestamptz,
    origin_offset     bigint,
    origin_partition  integer,
    origin_epoch      integer,
    origin_gate       smallint,
    origin_topic      uuid,
    scope             character varying(81) COLLATE "C",
    key               character varying(200) COLLATE "C",
    status            character varying(7) COLLATE "C",
    state             character varying(9) COLLATE "C",
    reason            character varying(64) COLLATE "C",
    payload_sha256    bytea,
    source_service    character varying(40) COLLATE "C",
    flow              character varying(40) COLLATE "C",
    origin_client     character varying(200) COLLATE "C",
    origin_attempt    character varying(200) COLLATE "C",
    row_key           character varying(200) COLLATE "C",
    matched           character varying(200) COLLATE "C",
    action            bigint,
    record_time       timestamptz,
    canonical_sha256  bytea,
    hash_mode         character varying(40) COLLATE "C",
    retry_number      bigint,
    aliases           text COLLATE "C",
    delivered_as      character varying(8) COLLATE "C",
    sender            text COLLATE "C",
    own_number        text COLLATE "C",
    document_kind     text COLLATE "C",
    envelope          text COLLATE "C",
    file_hash         bytea,
    source_name       text COLLATE "C",
    accounts_hash     text COLLATE "C",
    sent_by           text COLLATE "C",
    feed              text COLLATE "C"
) */

CREATE TABLE dedup_position (
    seq           bigint NOT NULL,
    d_offset      bigint NOT NULL,
    w_offset      bigint NOT NULL,
    updated_at    timestamptz NOT NULL,
    partition     integer NOT NULL,
    d_epoch       integer NOT NULL,
    w_epoch       integer NOT NULL,
    timeline      integer NOT NULL,
    topic_id      uuid NOT NULL,
    claim         uuid NOT NULL,
    topic         character varying(249) COLLATE "C" NOT NULL,
    group_name    text COLLATE "C" NOT NULL,
    outputs       jsonb NOT NULL,
    held          character varying(20) COLLATE "C",
    held_why      text COLLATE "C",
    held_claim    uuid,
    retired_at    timestamptz,
    known_by      text COLLATE "C",
    removed_claim uuid,
    intake        boolean NOT NULL DEFAULT false,
    CONSTRAINT dedup_position_epochs CHECK (d_epoch >= 0 AND w_epoch >= 0),
    CONSTRAINT dedup_position_order CHECK ((ROW(w_epoch, w_offset) <= ROW(d_epoch, d_offset))),
    CONSTRAINT dedup_position_pkey PRIMARY KEY (topic_id, partition)
) WITH (fillfactor=50);
CREATE INDEX dedup_position_known ON dedup_position USING btree (known_by);
CREATE TRIGGER dedup_seq_generation BEFORE UPDATE ON dedup_position FOR EACH ROW WHEN (new.seq > 0 AND (old.seq = 0 OR new.known_by IS DISTINCT FROM old.known_by)) EXECUTE FUNCTION dedup_seq_generation();

CREATE TABLE dedup_purged (
    purged_to timestamptz NOT NULL,
    to_offset bigint NOT NULL,
    partition integer NOT NULL,
    topic_id  uuid NOT NULL,
    scope     character varying(81) COLLATE "C" NOT NULL,
    flow      character varying(40) COLLATE "C" NOT NULL,
    CONSTRAINT dedup_purged_pkey PRIMARY KEY (scope, flow, topic_id, partition)
);

CREATE TABLE dedup_replay (
    rate       bigint NOT NULL DEFAULT 0,
    background boolean NOT NULL DEFAULT false,
    id         character varying(64) COLLATE "C" NOT NULL,
    state      character varying(9) COLLATE "C" NOT NULL,
    error      text COLLATE "C" NOT NULL DEFAULT ''::text,
    doc        jsonb NOT NULL,
    CONSTRAINT dedup_replay_pkey PRIMARY KEY (id),
    CONSTRAINT dedup_replay_state CHECK (state::text = ANY (ARRAY['running'::character varying, 'cancelled'::character varying, 'failed'::character varying, 'done'::character varying]::text[]))
);

CREATE TABLE dedup_resend (
    queued_at timestamptz NOT NULL DEFAULT clock_timestamp(),
    action    bigint,
    id        uuid NOT NULL,
    reviewed  boolean NOT NULL DEFAULT false,
    state     character varying(6) COLLATE "C" NOT NULL,
    doc       jsonb NOT NULL,
    CONSTRAINT dedup_resend_pkey PRIMARY KEY (id),
    CONSTRAINT dedup_resend_state CHECK (state::text = ANY (ARRAY['queued'::character varying, 'sent'::character varying, 'failed'::character varying]::text[]))
);
CREATE INDEX dedup_resend_due ON dedup_resend USING btree (id) WHERE state::text = 'sent'::text AND (NOT reviewed OR (doc ->> 'kind'::text) = 'release'::text AND NOT doc ? 'rowKey'::text);
CREATE INDEX dedup_resend_message ON dedup_resend USING btree ((((doc ->> 'scope'::text) || ' '::text) || COALESCE(doc ->> 'rowKey'::text, doc ->> 'key'::text))) WHERE (doc ->> 'kind'::text) = 'release'::text;
CREATE INDEX dedup_resend_payload ON dedup_resend USING btree ((doc ->> 'sha256'::text));
CREATE INDEX dedup_resend_queued ON dedup_resend USING btree (queued_at) WHERE state::text = 'queued'::text;
CREATE INDEX dedup_resend_unreviewed ON dedup_resend USING btree (id) WHERE state::text = 'sent'::text AND NOT reviewed;

CREATE TABLE dedup_route (
    topic text COLLATE "C" NOT NULL,
    clean text COLLATE "C" NOT NULL,
    CONSTRAINT dedup_route_pkey PRIMARY KEY (topic)
);

CREATE TABLE dedup_saved (
    seen_at          timestamptz NOT NULL,
    check_at         timestamptz NOT NULL,
    closed_at        timestamptz,
    item_topic       uuid NOT NULL,
    source_topic     uuid NOT NULL,
    item_offset      bigint NOT NULL,
    source_offset    bigint NOT NULL,
    "offset"         bigint NOT NULL,
    item_partition   integer NOT NULL,
    source_partition integer NOT NULL,
    part             bigint NOT NULL,
    parts            bigint NOT NULL,
    key              text COLLATE "C" NOT NULL,
    topic            text COLLATE "C" NOT NULL,
    group_name       text COLLATE "C" NOT NULL,
    tenant           text COLLATE "C" NOT NULL,
    role             text COLLATE "C" NOT NULL,
    source_name      text COLLATE "C" NOT NULL,
    payload_sha256   bytea NOT NULL,
    CONSTRAINT dedup_saved_pkey PRIMARY KEY (key)
);
CREATE INDEX dedup_saved_check ON dedup_saved USING btree (topic, group_name, check_at);
CREATE INDEX dedup_saved_item ON dedup_saved USING btree (item_offset, item_topic, item_partition);
CREATE INDEX dedup_saved_payload ON dedup_saved USING btree (payload_sha256);
CREATE INDEX dedup_saved_source ON dedup_saved USING btree (source_offset, source_partition);
CREATE INDEX dedup_saved_tenant ON dedup_saved USING btree (tenant, seen_at);

CREATE TABLE dedup_saved_topic (
    written_at   timestamptz,
    topic_id     uuid NOT NULL,
    first_offset bigint NOT NULL,
    applied      bigint NOT NULL,
    topic        text COLLATE "C" NOT NULL,
    group_name   text COLLATE "C" NOT NULL,
    CONSTRAINT dedup_saved_topic_pkey PRIMARY KEY (topic, group_name)
);

CREATE TABLE dedup_scope (
    max_window      integer NOT NULL DEFAULT 0,
    gate            smallint,
    scope           character varying(81) COLLATE "C" NOT NULL,
    ledger_until    timestamptz,
    documents_until timestamptz,
    CONSTRAINT dedup_scope_gate CHECK (gate = ANY (ARRAY[1, 2])),
    CONSTRAINT dedup_scope_pkey PRIMARY KEY (scope),
    CONSTRAINT dedup_scope_window CHECK (max_window >= 0 AND max_window <= 34560000)
) WITH (fillfactor=50);

CREATE TABLE dedup_scope_owner (
    shared boolean NOT NULL,
    scope  text COLLATE "C" NOT NULL,
    clean  text COLLATE "C" NOT NULL,
    CONSTRAINT dedup_scope_owner_pkey PRIMARY KEY (scope, clean)
);
CREATE UNIQUE INDEX dedup_scope_owner_once ON dedup_scope_owner USING btree (scope) WHERE NOT shared;

CREATE TABLE dedup_secret (
    one    boolean NOT NULL DEFAULT true,
    secret text NOT NULL DEFAULT replace(gen_random_uuid()::text || gen_random_uuid()::text, '-'::text, ''::text),
    CONSTRAINT dedup_secret_one CHECK (one),
    CONSTRAINT dedup_secret_pkey PRIMARY KEY (one)
);

CREATE TABLE dedup_sighting (
    seen_at           timestamptz NOT NULL,
    row_first_seen_at timestamptz,
    origin_offset     bigint,
    origin_partition  integer,
    origin_epoch      integer,
    origin_gate       smallint NOT NULL,
    origin_topic      uuid,
    scope             character varying(81) COLLATE "C" NOT NULL,
    key               character varying(200) COLLATE "C",
    status            character varying(7) COLLATE "C" NOT NULL,
    state             character varying(9) COLLATE "C",
    reason            character varying(64) COLLATE "C",
    payload_sha256    bytea NOT NULL,
    source_service    character varying(40) COLLATE "C",
    flow              character varying(40) COLLATE "C" NOT NULL,
    origin_client     character varying(200) COLLATE "C",
    origin_attempt    character varying(200) COLLATE "C",
    row_key           character varying(200) COLLATE "C",
    matched           character varying(200) COLLATE "C",
    action            bigint,
    record_time       timestamptz,
    canonical_sha256  bytea,
    hash_mode         character varying(40) COLLATE "C",
    retry_number      bigint,
    aliases           text COLLATE "C",
    delivered_as      character varying(8) COLLATE "C",
    sender            text COLLATE "C",
    own_number        text COLLATE "C",
    document_kind     text COLLATE "C",
    envelope          text COLLATE "C",
    file_hash         bytea,
    source_name       text COLLATE "C",
    accounts_hash     text COLLATE "C",
    sent_by           text COLLATE "C",
    feed              text COLLATE "C",
    CONSTRAINT dedup_sighting_state CHECK (state::text = ANY (ARRAY['open'::character varying, 'released'::character varying, 'dismissed'::character varying, 'redriven'::character varying]::text[])),
    CONSTRAINT dedup_sighting_status CHECK (status::text = ANY (ARRAY['SEEN'::character varying, 'DRIFT'::character varying, 'INVALID'::character varying]::text[]))
) PARTITION BY RANGE (seen_at);
CREATE INDEX dedup_sighting_any_key ON ONLY dedup_sighting USING btree (hashtext(key::text));
CREATE INDEX dedup_sighting_attempt ON ONLY dedup_sighting USING btree (origin_client, origin_attempt) WHERE state IS NOT NULL AND origin_client IS NOT NULL;
CREATE INDEX dedup_sighting_canonical ON ONLY dedup_sighting USING btree (((scope::text || ' '::text) || COALESCE(row_key, key)::text), canonical_sha256) WHERE canonical_sha256 IS NOT NULL;
CREATE INDEX dedup_sighting_drift ON ONLY dedup_sighting USING btree (((scope::text || ' '::text) || COALESCE(row_key, key)::text), payload_sha256) WHERE status::text ~~ 'DRIFT'::text;
CREATE INDEX dedup_sighting_envelope ON ONLY dedup_sighting USING btree (envelope) WHERE envelope IS NOT NULL;
CREATE INDEX dedup_sighting_feed ON ONLY dedup_sighting USING btree (feed, seen_at) WHERE feed IS NOT NULL;
CREATE INDEX dedup_sighting_file ON ONLY dedup_sighting USING btree (file_hash) WHERE file_hash IS NOT NULL;
CREATE INDEX dedup_sighting_key ON ONLY dedup_sighting USING btree (scope, key);
CREATE INDEX dedup_sighting_named ON ONLY dedup_sighting USING btree (seen_at) WHERE source_name IS NOT NULL;
CREATE INDEX dedup_sighting_open ON ONLY dedup_sighting USING btree (seen_at) WHERE state::text = 'open'::text;
CREATE INDEX dedup_sighting_origin ON ONLY dedup_sighting USING btree ((uuid_hash_extended(origin_topic, origin_partition::bigint) / 2 + origin_offset));
CREATE INDEX dedup_sighting_payload_head ON ONLY dedup_sighting USING btree (substr(payload_sha256, 1, 7));
CREATE INDEX dedup_sighting_place ON ONLY dedup_sighting USING btree (origin_topic, origin_partition, origin_offset) WHERE state IS NOT NULL;
CREATE INDEX dedup_sighting_row ON ONLY dedup_sighting USING btree (scope, row_key) WHERE row_key IS NOT NULL;
CREATE INDEX dedup_sighting_seen ON ONLY dedup_sighting USING btree (seen_at);
CREATE INDEX dedup_sighting_version ON ONLY dedup_sighting USING btree (((COALESCE(row_key, key)::text || ' '::text) || scope::text), seen_at, origin_offset) WHERE reason::text = 'correction'::text OR delivered_as::text = 'observed'::text AND status::text = 'DRIFT'::text;
CREATE INDEX dedup_sighting_waiting ON ONLY dedup_sighting USING btree (((scope::text || '/'::text) || COALESCE(row_key, key)::text)) WHERE state::text ~~ 'open'::text AND status::text = 'DRIFT'::text;
CREATE INDEX dedup_sighting_waiting_hash ON ONLY dedup_sighting USING btree (COALESCE(canonical_sha256, payload_sha256)) WHERE state::text ~~ 'open'::text AND status::text = 'DRIFT'::text;
CREATE INDEX dedup_sighting_window ON ONLY dedup_sighting USING btree ((row_first_seen_at AT TIME ZONE 'UTC'::text), hashtext(COALESCE(row_key, key)::text), (
CASE
    WHEN status::text = 'DRIFT'::text THEN substr(payload_sha256, 1, 8)
    ELSE NULL::bytea
END));
CREATE INDEX dedup_sighting_window_hash ON ONLY dedup_sighting USING btree ((row_first_seen_at - '1970-01-01 00:00:00+00'::timestamp with time zone), hashtextextended(COALESCE(row_key, key)::text, 0::bigint), substr(canonical_sha256, 1, 8)) WHERE substr(canonical_sha256, 1, 8) IS NOT NULL;
CREATE TRIGGER dedup_event_changed AFTER DELETE OR UPDATE OF seen_at, scope, key, flow, status, row_key, row_first_seen_at ON dedup_sighting FOR EACH ROW EXECUTE FUNCTION dedup_event_changed();
CREATE TRIGGER dedup_event_late AFTER INSERT ON dedup_sighting FOR EACH ROW WHEN (new.seen_at < (statement_timestamp() - '00:00:03'::interval)) EXECUTE FUNCTION dedup_event_changed();
CREATE TRIGGER dedup_event_moved BEFORE UPDATE OF row_key, row_first_seen_at ON dedup_sighting FOR EACH ROW WHEN (old.row_key::text IS DISTINCT FROM new.row_key::text OR old.row_first_seen_at IS DISTINCT FROM new.row_first_seen_at) EXECUTE FUNCTION dedup_event_moved();
CREATE TRIGGER dedup_event_recounted AFTER UPDATE OF status, reason, state, delivered_as ON dedup_sighting FOR EACH ROW EXECUTE FUNCTION dedup_event_recounted();
CREATE TRIGGER dedup_item_changed AFTER UPDATE ON dedup_sighting FOR EACH ROW WHEN ('open'::text = old.state::text OR 'open'::text = new.state::text) EXECUTE FUNCTION dedup_item_changed();
CREATE TRIGGER dedup_item_deleted AFTER DELETE ON dedup_sighting FOR EACH ROW WHEN (old.state::text = 'open'::text) EXECUTE FUNCTION dedup_item_changed();
CREATE TRIGGER dedup_item_opened AFTER INSERT ON dedup_sighting FOR EACH ROW WHEN (new.state::text = 'open'::text) EXECUTE FUNCTION dedup_item_changed();
CREATE TRIGGER dedup_reason_changed AFTER UPDATE OF reason ON dedup_sighting FOR EACH ROW WHEN (old.reason::text IS DISTINCT FROM new.reason::text) EXECUTE FUNCTION dedup_event_changed();
CREATE TRIGGER dedup_review_once BEFORE INSERT OR UPDATE OF row_first_seen_at ON dedup_sighting FOR EACH ROW WHEN (new.status::text = 'DRIFT'::text AND new.state::text = 'open'::text) EXECUTE FUNCTION dedup_review_once();

CREATE TABLE dedup_signed_out (
    session    text COLLATE "C" NOT NULL,
    expires_at timestamptz NOT NULL,
    CONSTRAINT dedup_signed_out_pkey PRIMARY KEY (session)
);

CREATE TABLE dedup_sum_change (
    day      timestamptz NOT NULL,
    xact     xid8 NOT NULL,
    earliest timestamptz NOT NULL,
    CONSTRAINT dedup_sum_change_pkey PRIMARY KEY (day, xact)
);

CREATE TABLE dedup_sum_day (
    day         timestamptz NOT NULL,
    summed_to   timestamptz NOT NULL,
    hourly      boolean NOT NULL,
    begun_at    timestamptz NOT NULL DEFAULT now(),
    outcomes_to timestamptz,
    CONSTRAINT dedup_sum_day_pkey PRIMARY KEY (day)
);

CREATE TABLE dedup_sum_key (
    day               timestamptz NOT NULL,
    row_first_seen_at timestamptz NOT NULL,
    events            bigint NOT NULL,
    scope             text COLLATE "C" NOT NULL,
    key               text COLLATE "C" NOT NULL,
    CONSTRAINT dedup_sum_key_day_fkey FOREIGN KEY (day) REFERENCES dedup_sum_day(day) ON DELETE CASCADE,
    CONSTRAINT dedup_sum_key_pkey PRIMARY KEY (day, scope, key, row_first_seen_at)
);

CREATE TABLE dedup_sum_partner (
    day          timestamptz NOT NULL,
    hourly       boolean NOT NULL,
    start        timestamptz NOT NULL,
    resends      bigint NOT NULL,
    drifts       bigint NOT NULL,
    dead_letters bigint NOT NULL,
    tenant       text COLLATE "C" NOT NULL,
    flow         text COLLATE "C" NOT NULL,
    partner      text COLLATE "C" NOT NULL,
    versions     bigint NOT NULL DEFAULT 0,
    repeats      bigint NOT NULL DEFAULT 0,
    CONSTRAINT dedup_sum_partner_day_fkey FOREIGN KEY (day) REFERENCES dedup_sum_day(day) ON DELETE CASCADE,
    CONSTRAINT dedup_sum_partner_pkey PRIMARY KEY (day, hourly, start, tenant, partner, flow)
);

CREATE TABLE dedup_tenant (
    erased_at    timestamptz,
    held         boolean NOT NULL DEFAULT false,
    erasing      boolean NOT NULL DEFAULT false,
    kept_archive boolean NOT NULL DEFAULT false,
    tenant       text COLLATE "C" NOT NULL,
    holds        text[] COLLATE "C" NOT NULL DEFAULT '{}'::text[],
    CONSTRAINT dedup_tenant_pkey PRIMARY KEY (tenant)
);

CREATE TABLE dedup_tenant_name (
    tenant text COLLATE "C" NOT NULL,
    name   bytea NOT NULL,
    CONSTRAINT dedup_tenant_name_hash CHECK (tenant = ('_'::text || "left"(encode(sha256(name), 'hex'::text), 32))),
    CONSTRAINT dedup_tenant_name_pkey PRIMARY KEY (tenant)
);

CREATE TABLE dedup_unsaved (
    seen_at   timestamptz NOT NULL,
    queued_at timestamptz NOT NULL DEFAULT now(),
    due_at    timestamptz NOT NULL,
    topic     uuid NOT NULL,
    "offset"  bigint NOT NULL,
    partition integer NOT NULL,
    CONSTRAINT dedup_unsaved_pkey PRIMARY KEY (topic, partition, "offset", seen_at)
);
CREATE INDEX dedup_unsaved_due ON dedup_unsaved USING btree (due_at, "offset");

CREATE TABLE dedup_waiting (
    seen_at timestamptz NOT NULL,
    tenant  text COLLATE "C" NOT NULL,
    hash    bytea,
    drift   boolean NOT NULL
);
CREATE INDEX dedup_waiting_hash ON dedup_waiting USING btree (tenant, drift, hash, seen_at);
CREATE INDEX dedup_waiting_time ON dedup_waiting USING btree (tenant, seen_at) WHERE tenant ~~ '%'::text;

CREATE TABLE dedup_watch (
    until  timestamptz NOT NULL DEFAULT '-infinity'::timestamp with time zone,
    one    boolean NOT NULL DEFAULT true,
    holder uuid,
    seen   jsonb NOT NULL DEFAULT '{}'::jsonb,
    CONSTRAINT dedup_watch_one CHECK (one),
    CONSTRAINT dedup_watch_pkey PRIMARY KEY (one)
);
