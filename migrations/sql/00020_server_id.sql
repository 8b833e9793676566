-- +goose Up

-- plan: nothing
-- +goose StatementBegin
-- Returns an ID that changes on restart, failover or restore: the timeline, the
-- server's start time and the file of dedup_position, which is replaced when a dump
-- is restored. While the ID stays the same, no commit has been lost.
create or replace function dedup_server_1() returns text
language sql volatile
set search_path = pg_catalog, public, pg_temp
as $$
    select substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8) || '/' || extract(epoch from pg_postmaster_start_time())::text
        || '/' || pg_relation_filepath('dedup_position')
$$;
-- +goose StatementEnd

-- Positions that were in sync stay so.
-- plan: locks dedup_position ROW EXCLUSIVE
-- plan: scans dedup_position
update dedup_position set known_by = dedup_server_1()
where known_by || '/' || pg_relation_filepath('dedup_position') = dedup_server_1();
