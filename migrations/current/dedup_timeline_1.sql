-- Returns PostgreSQL's timeline ID. A failover or a restore from the WAL archive
-- starts a new timeline and may lose the latest commits, so a position written on
-- another timeline is not trusted.
create or replace function dedup_timeline_1() returns integer
language sql volatile
set search_path = pg_catalog, public, pg_temp
as $$
    select ('x' || substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8))::bit(32)::integer
$$;
