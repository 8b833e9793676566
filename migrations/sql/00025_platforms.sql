-- +goose Up

-- plan: nothing
-- +goose StatementBegin
-- Returns PostgreSQL's timeline ID. A failover or a restore from the WAL archive
-- starts a new timeline and may lose the latest commits, so a position written on
-- another timeline is not trusted.
--
-- Where WAL functions are refused, as on Aurora, it returns a negative number made
-- from the server's start time. A promoted or restored server has another start
-- time, so it fences the same writes, and also those after a plain restart.
create or replace function dedup_timeline_1() returns integer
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
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Returns an ID that changes on restart, failover or restore: the timeline, the
-- server's start time and the file of dedup_position, which is replaced when a dump
-- is restored. While the ID stays the same, no commit has been lost.
create or replace function dedup_server_1() returns text
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    return upper(lpad(to_hex(dedup_timeline_1()), 8, '0')) || '/' || extract(epoch from pg_postmaster_start_time())::text
        || '/' || pg_relation_filepath('dedup_position');
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Creates the partitions of dedup_ledger and dedup_sighting for the UTC month that
-- contains p_at, unless they exist. Runs with the owner's privileges.
--
-- It uses CREATE and ATTACH because PARTITION OF takes ACCESS EXCLUSIVE on the
-- parent and would block all registrations. It queries pg_class because to_regclass
-- reads a cache that can still say "missing" after the wait for the lock.
create or replace function dedup_month_1(p_at timestamptz) returns void
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_from  timestamp := date_trunc('month', p_at at time zone 'UTC');
    v_table text;
    v_month text;
begin
    -- A concurrent call waits here and then finds the partitions.
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    foreach v_table in array array['dedup_ledger', 'dedup_sighting'] loop
        v_month := v_table || to_char(v_from, '_YYYY_MM');
        continue when exists (select from pg_class where relname = v_month and relnamespace = 'public'::regnamespace);
        execute format('create table public.%I (like public.%I including defaults including constraints including storage)',
            v_month, v_table);
        -- A published table needs a replica identity to be updated, and partitions inherit none.
        execute format('alter table public.%I replica identity full', v_month);
        execute format('alter table public.%I attach partition public.%I for values from (%L) to (%L)',
            v_table, v_month,
            to_char(v_from, 'YYYY-MM-DD') || ' 00:00:00+00',
            to_char(v_from + interval '1 month', 'YYYY-MM-DD') || ' 00:00:00+00');
    end loop;
end
$$;
-- +goose StatementEnd

-- FULL adds WAL only to updates and deletes, and only under wal_level = logical. A unique
-- index would add it to every insert. Only the catalog changes.
-- plan: locks dedup_ledger ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
declare
    v_month regclass;
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_ledger replica identity full;
    for v_month in select c.oid from pg_inherits i join pg_class c on c.oid = i.inhrelid
                   where i.inhparent = 'dedup_ledger'::regclass and c.relreplident in ('d', 'n') loop
        execute format('alter table %s replica identity full', v_month);
    end loop;
end
$$;
-- +goose StatementEnd
