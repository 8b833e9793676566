-- Returns PostgreSQL's timeline ID. A failover or a restore from the WAL archive
-- starts a new timeline and may lose the latest commits, so a position written on
-- another timeline is not trusted.
--
-- Where WAL functions are refused, as on Aurora, it returns a negative number made
-- from the server's start time. A promoted or restored server has another start
-- time, so it fences the same writes, and also those after a plain restart.
create or replace function dedup_timeline() returns integer
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    -- The block writes nothing, so its subtransaction takes no transaction ID.
    return ('x' || substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8))::bit(32)::integer;
exception when object_not_in_prerequisite_state or feature_not_supported or insufficient_privilege
            or undefined_function or internal_error then
    if pg_is_in_recovery() then
        raise exception 'PostgreSQL is a read-only standby' using errcode = 'read_only_sql_transaction';
    end if;
    return -1 - (extract(epoch from pg_postmaster_start_time()) * 1000000)::bigint % 2147483647;
end
$$;
