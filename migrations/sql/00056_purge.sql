-- +goose Up

-- Per consumer group: every record that its raw topics held at caught_up_at is committed.
create table dedup_caught_up (
    caught_up_at timestamptz not null,
    group_name   text        collate "C" not null,
    constraint dedup_caught_up_pkey primary key (group_name)
);

-- How far purge_after has deleted, per flow and raw partition. What did not come from Kafka has
-- the nil topic ID.
create table dedup_purged (
    purged_to timestamptz not null, -- the latest first_seen_at or seen_at
    to_offset bigint      not null, -- after the highest raw offset
    partition integer     not null,
    topic_id  uuid        not null,
    scope     varchar(81) collate "C" not null,
    flow      varchar(40) collate "C" not null,
    constraint dedup_purged_pkey primary key (scope, flow, topic_id, partition)
);

-- A row or event that a purge is about to delete, and the record that it belongs to.
create type dedup_purgeable_1 as (
    place         tid,
    version       xid,
    at            timestamptz, -- selects the month
    scope         text collate "C",
    key           text collate "C",
    first_seen_at timestamptz
);
