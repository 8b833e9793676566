-- Creates the partitions of dedup_ledger, dedup_sighting and dedup_pack for the UTC month that
-- contains p_at, unless they exist. Runs with the owner's privileges.
--
-- It uses CREATE and ATTACH because PARTITION OF takes ACCESS EXCLUSIVE on the
-- parent and would block all registrations. It queries pg_class because to_regclass
-- reads a cache that can still say "missing" after the wait for the lock.
create or replace function dedup_month(p_at timestamptz) returns void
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
    foreach v_table in array array['dedup_ledger', 'dedup_sighting', 'dedup_pack'] loop
        v_month := v_table || to_char(v_from, '_YYYY_MM');
        continue when exists (select from pg_class where relname = v_month and relnamespace = 'public'::regnamespace);
        execute format(
            'create table public.%I (like public.%I including defaults including constraints including storage)',
            v_month, v_table);
        -- Free space lets a duplicate update its row in place, without two new index entries.
        if v_table = 'dedup_ledger' then
            execute format('alter table public.%I set (fillfactor = 90)', v_month);
            perform dedup_payload_bloom(v_month);
        end if;
        -- A pack stays whole if it fits a page.
        if v_table = 'dedup_pack' then
            execute format('alter table public.%I set (toast_tuple_target = 8160)', v_month);
        end if;
        -- A published table needs a replica identity to be updated, and partitions inherit none.
        execute format('alter table public.%I replica identity full', v_month);
        execute format('alter table public.%I attach partition public.%I for values from (%L) to (%L)',
            v_table, v_month,
            to_char(v_from, 'YYYY-MM-DD') || ' 00:00:00+00',
            to_char(v_from + interval '1 month', 'YYYY-MM-DD') || ' 00:00:00+00');
    end loop;
end
$$;
