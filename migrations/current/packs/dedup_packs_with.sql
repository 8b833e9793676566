-- Returns the packs that have a term. Terms can collide.
-- Only a bitmap scan can use a GIN index, and most callers forbid those.
create or replace function dedup_packs_with(p_term tsquery) returns setof dedup_pack
language plpgsql stable rows 2
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = on
set jit = off
as $$
begin
    return query select p.* from dedup_pack p where p.terms @@ p_term;
end
$$;
