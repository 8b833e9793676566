-- +goose Up
-- Gaps and orphans (ARCHITECTURE §4), and what people say about a partition:
-- which records are passed over, and what becomes of rows whose record never got
-- its output.

-- What a session that holds the partition says of it; true while its claim is
-- the row's. A person may then change the position under the session.
-- plan: locks dedup_position ACCESS EXCLUSIVE
alter table dedup_position
    add column held varchar(20) collate "C",
    add column held_why text collate "C",
    add column held_claim uuid,
    add column retired_at timestamptz;

-- plan: nothing
comment on column dedup_position.held is 'why the partition is not consumed; counts while held_claim is the claim';
-- plan: nothing
comment on column dedup_position.retired_at is 'the topic is gone for good: dedup topics retire';
