-- +goose Up
-- PostgreSQL behind Kafka (ARCHITECTURE §4): callers of the API whose scope records
-- of Kafka may feed get no verdict while the ledger may lack what Kafka has committed.

-- plan: locks dedup_position ACCESS EXCLUSIVE
alter table dedup_position add column known_by text collate "C";

-- plan: nothing
comment on column dedup_position.known_by is 'the server (dedup_server_1) on which a session has found the position exact; empty: it is not, and is learned or held; null: a program of before';

-- The table is locked already.
-- plan: scans dedup_position
create index dedup_position_known on dedup_position (known_by);

-- PostgreSQL as it runs now: after a failover it has another timeline, and put back
-- from a copy it was started again. Whatever it has lost, it lost before.
-- +goose StatementBegin
create function dedup_server_1() returns text
language sql volatile
set search_path = pg_catalog, public, pg_temp
as $$
    select substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8) || '/' || extract(epoch from pg_postmaster_start_time())::text
$$;
-- +goose StatementEnd
