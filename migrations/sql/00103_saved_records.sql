-- +goose Up
-- functions: a850add92a212e60

-- The open items whose records are not in the items topic yet. Triggers add the rows.
-- plan: nothing
create table dedup_unsaved (
    seen_at   timestamptz not null,
    queued_at timestamptz not null default now(),
    due_at    timestamptz not null,
    topic     uuid        not null,
    "offset"  bigint      not null,
    partition integer     not null,
    constraint dedup_unsaved_pkey primary key (topic, partition, "offset", seen_at)
);
-- plan: nothing
create index dedup_unsaved_due on dedup_unsaved (due_at, "offset");

-- How far each consumer group has read its items topic into dedup_saved.
-- plan: nothing
create table dedup_saved_topic (
    written_at   timestamptz,
    topic_id     uuid             not null,
    first_offset bigint           not null,
    applied      bigint           not null,
    topic        text collate "C" not null,
    group_name   text collate "C" not null,
    constraint dedup_saved_topic_pkey primary key (topic, group_name)
);
-- plan: nothing
comment on column dedup_saved_topic.written_at is 'of the last record, unless that only starts a new segment';

-- The index of the items topic: one row for each of its records, without the payload.
-- plan: nothing
create table dedup_saved (
    seen_at          timestamptz      not null,
    check_at         timestamptz      not null,
    closed_at        timestamptz,
    item_topic       uuid             not null,
    source_topic     uuid             not null,
    item_offset      bigint           not null,
    source_offset    bigint           not null,
    "offset"         bigint           not null,
    item_partition   integer          not null,
    source_partition integer          not null,
    part             bigint           not null,
    parts            bigint           not null,
    key              text collate "C" not null,
    topic            text collate "C" not null,
    group_name       text collate "C" not null,
    tenant           text collate "C" not null,
    role             text collate "C" not null,
    source_name      text collate "C" not null,
    payload_sha256   bytea            not null,
    constraint dedup_saved_pkey primary key (key)
);
-- plan: nothing
comment on column dedup_saved.closed_at is 'when a check first found the item closed';
-- plan: nothing
create index dedup_saved_item on dedup_saved (item_offset, item_topic, item_partition);
-- plan: nothing
create index dedup_saved_source on dedup_saved (source_offset, source_partition);
-- plan: nothing
create index dedup_saved_payload on dedup_saved (payload_sha256);
-- plan: nothing
create index dedup_saved_tenant on dedup_saved (tenant, seen_at);
-- plan: nothing
create index dedup_saved_check on dedup_saved (topic, group_name, check_at);

-- plan: nothing
create function dedup_rejection_changed() returns trigger language plpgsql as 'begin return null; end';

-- plan: locks dedup_decision SHARE ROW EXCLUSIVE
create trigger dedup_rejection_opened after insert on dedup_decision
for each row when (new.item_state = 'open')
execute function dedup_rejection_changed();

-- plan: nothing
create trigger dedup_rejection_changed after update of item_state on dedup_decision
for each row when (old.item_state is distinct from new.item_state and 'open' in (old.item_state, new.item_state))
execute function dedup_rejection_changed();

-- It reads only the open items, by their indexes. The oldest are due first.
-- plan: nothing
-- +goose StatementBegin
do $$
begin
    set local enable_seqscan = off;
    insert into dedup_unsaved (seen_at, due_at, topic, partition, "offset")
    select s.seen_at, s.seen_at, s.origin_topic, s.origin_partition, s.origin_offset
    from dedup_sighting s
    where s.state = 'open' and s.origin_topic is not null
    union all
    select (d.doc->>'at')::timestamptz, (d.doc->>'at')::timestamptz, (d.doc#>>'{rejected,topic}')::uuid,
           (d.doc#>>'{rejected,partition}')::integer, (d.doc#>>'{rejected,offset}')::bigint
    from dedup_decision d
    where d.item_state = 'open' and d.doc->'rejected' ? 'topic'
    on conflict do nothing;
end
$$;
-- +goose StatementEnd
