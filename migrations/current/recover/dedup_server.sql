-- Returns an ID that changes on restart, failover or restore: the timeline, the
-- server's start time and the file of dedup_position, which is replaced when a dump
-- is restored. While the ID stays the same, no commit has been lost.
create or replace function dedup_server() returns text
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    return upper(lpad(to_hex(dedup_timeline()), 8, '0')) || '/' || extract(epoch from pg_postmaster_start_time())::text
        || '/' || pg_relation_filepath('dedup_position');
end
$$;
