-- Replaces the payload bloom index of a small month with the B-tree that closed months have.
-- Runs with the owner's privileges. `dedup months ensure` does the same for a large one.
--
-- After a purge, new rows fill pages that the bloom index has summarized. Each would rewrite and
-- log that summary, which takes several times as long as the registration, until it is full.
create or replace function dedup_payload_tree(p_month timestamptz) returns void
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
set lock_timeout = '1s'
as $$
declare
    c_small constant bigint := 64 << 20; -- bytes; registrations wait for the build
    v_month constant text := 'dedup_ledger' || to_char(p_month at time zone 'UTC', '_YYYY_MM');
begin
    if to_regclass(v_month || '_payload_bloom') is null or pg_relation_size(v_month::regclass) > c_small then
        return;
    end if;
    execute format('lock table public.%I', v_month);
    execute format('create index if not exists %I on public.%I (substr(payload_sha256, 1, 7))',
                   v_month || '_payload', v_month);
    if (select indisvalid from pg_index where indexrelid = to_regclass(v_month || '_payload')) then
        execute format('drop index if exists public.%I', v_month || '_payload_bloom');
    end if;
exception when lock_not_available then
    return;
end
$$;
