-- +goose Up
-- Repeats that Redis answered: callers of the API hear SEEN from a fact, and the
-- repeats come here together, every second (ledger.Repeats).

-- The last flush of each process that was taken, so that one whose answer was lost
-- counts once.
create table dedup_flush (
    number     bigint      not null,
    flushed_at timestamptz not null,
    process    uuid        not null,
    constraint dedup_flush_pkey primary key (process)
) with (fillfactor = 50);

comment on column dedup_flush.number is 'of the last flush that was taken; a process sends one at a time, and numbers them upwards';
