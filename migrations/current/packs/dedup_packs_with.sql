-- Returns the packs from p_from to before p_until that have a term. Terms can collide.
-- Only a bitmap scan can use a GIN index, and most callers forbid those.
create or replace function dedup_packs_with(p_term tsquery, p_from timestamptz, p_until timestamptz)
returns setof dedup_pack
language plpgsql stable rows 2
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
set enable_bitmapscan = on
set jit = off
as $$
begin
    return query select p.* from dedup_pack p where p.terms @@ p_term and p.seen_at >= p_from and p.seen_at < p_until;
end
$$;
