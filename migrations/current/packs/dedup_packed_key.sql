-- Returns the packed events of a key, in some scopes or in all if p_scopes is null. The planner inlines it.
create or replace function dedup_packed_key(p_scopes text[], p_key text) returns setof dedup_sighting
language sql stable
as $$
    select e.*
    from public.dedup_packs_with(public.dedup_key_term(p_key), p_scopes) p,
         public.dedup_pack_events(p, array_positions(p.keys::text[], p_key)) e
$$;
