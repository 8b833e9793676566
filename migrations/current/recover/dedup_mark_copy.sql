-- Notes that this database runs beside the ledger's home, so that it does not take over
-- when the original's filters stop. p_addresses is as for dedup_read_home. The mark is random:
-- another server can show it only by replicating this database.
create or replace function dedup_mark_copy(p_addresses jsonb) returns void
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
begin
    perform from dedup_home for no key update; -- a takeover under way ends first
    update dedup_home set beside = true, beside_mark = coalesce(beside_mark, gen_random_uuid())
    where not (dedup_read_home(p_addresses)->>'here')::boolean;
end
$$;
