-- Notes that this database runs beside the ledger's home, so that it does not take over
-- when the original's filters stop. p_addresses is as for dedup_home_1.
create or replace function dedup_mark_copy_1(p_addresses jsonb) returns void
language sql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
    update dedup_home set beside = true where not (dedup_home_1(p_addresses)->>'here')::boolean
$$;
