-- +goose Up
-- functions: 28aa57d137a9f43c

-- The events of plain resends that one chunk has in a block of 64 offsets. The arrays are parallel, except terms.
-- plan: nothing
create table dedup_pack (
    seen_at          timestamptz                not null,
    expires_at       timestamptz                not null,
    origin_block     bigint                     not null,
    origin_partition integer                    not null,
    origin_epoch     integer                    not null,
    origin_topic     uuid                       not null,
    scope            varchar(81) collate "C"    not null,
    flow             varchar(40) collate "C"    not null,
    source_service   varchar(40) collate "C",
    origin_offsets   bigint[]                   not null,
    retry_numbers    integer[]                  not null,
    row_firsts       timestamptz[]              not null,
    record_times     timestamptz[]              not null,
    terms            tsvector                   not null,
    payloads         bytea[]                    not null,
    keys             varchar(200)[] collate "C" not null
) partition by range (seen_at);

-- plan: nothing
alter table dedup_pack replica identity full;

-- Compressing a pack would cost more than the rest of its insert.
-- plan: nothing
alter table dedup_pack
    alter origin_offsets set storage external,
    alter retry_numbers set storage external,
    alter row_firsts set storage external,
    alter record_times set storage external,
    alter terms set storage external,
    alter payloads set storage external,
    alter keys set storage external;

-- Only a statement that repeats their condition can use these two. So one that names a time just to skip months
-- keeps to its own index, even if it was planned while they were empty.
-- plan: nothing
create index dedup_pack_seen on dedup_pack (seen_at) where flow like '%';
-- plan: nothing
create index dedup_pack_scope on dedup_pack (scope, seen_at) where flow like '%';
-- plan: nothing
create index dedup_pack_origin on dedup_pack ((uuid_hash_extended(origin_topic, origin_partition) / 2 + origin_block));
-- A longer pending list would save inserts little, and every search reads all of it.
-- plan: nothing
create index dedup_pack_terms on dedup_pack using gin (terms) with (gin_pending_list_limit = 256);

-- plan: nothing
create trigger dedup_event_changed after delete on dedup_pack
for each row execute function dedup_event_changed();
-- plan: nothing
create trigger dedup_event_late after insert on dedup_pack
for each row when (new.seen_at < statement_timestamp() - interval '3 seconds')
execute function dedup_event_changed();

-- The packed events, with the columns of dedup_sighting.
-- plan: nothing
create view dedup_packed as
select
    p.seen_at,
    e.row_first as row_first_seen_at,
    e.origin_offset,
    p.origin_partition,
    p.origin_epoch,
    1::smallint as origin_gate,
    p.origin_topic,
    p.scope,
    e.key::varchar(200) as key,
    'SEEN'::varchar(7) collate "C" as status,
    null::varchar(9) collate "C" as state,
    null::varchar(64) collate "C" as reason,
    e.payload as payload_sha256,
    p.source_service,
    p.flow,
    null::varchar(200) collate "C" as origin_client,
    null::varchar(200) collate "C" as origin_attempt,
    null::varchar(200) collate "C" as row_key,
    null::varchar(200) collate "C" as matched,
    null::bigint as action,
    e.record_time,
    null::bytea as canonical_sha256,
    null::varchar(40) collate "C" as hash_mode,
    e.retry_number::bigint as retry_number,
    null::text collate "C" as aliases,
    null::varchar(8) collate "C" as delivered_as,
    null::text collate "C" as sender,
    null::text collate "C" as own_number,
    null::text collate "C" as document_kind,
    null::text collate "C" as envelope,
    null::bytea as file_hash,
    null::text collate "C" as source_name,
    null::text collate "C" as accounts_hash,
    null::text collate "C" as sent_by,
    null::text collate "C" as feed
from dedup_pack p,
     unnest(p.origin_offsets, p.retry_numbers, p.row_firsts, p.record_times, p.payloads, p.keys)
         e (origin_offset, retry_number, row_first, record_time, payload, key)
where p.flow like '%';

-- All events.
-- plan: nothing
create view dedup_event as
select
    seen_at, row_first_seen_at, origin_offset, origin_partition, origin_epoch, origin_gate, origin_topic, scope, key,
    status, state, reason, payload_sha256, source_service, flow, origin_client, origin_attempt, row_key, matched,
    action, record_time, canonical_sha256, hash_mode, retry_number, aliases, delivered_as, sender, own_number,
    document_kind, envelope, file_hash, source_name, accounts_hash, sent_by, feed
from dedup_sighting
union all
select * from dedup_packed;
