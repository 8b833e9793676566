-- Returns a key's rows for the checks of a release. The planner inlines it.
--
--   p_since  from dedup_find_windows. The windows that ended by then are left out.
create or replace function dedup_rows_since(p_scope text, p_key text, p_since timestamptz) returns setof dedup_ledger
language sql stable
as $$
    select d.*
    from (select public.dedup_digest(p_scope, p_key) as h,
                 p_since is null or public.dedup_untimed(p_scope, p_since) as untimed
          offset 0) k,
         lateral (
             -- Only the hash index finds rows on the ledger's clock.
             select d.* from public.dedup_ledger d
             where k.untimed and d.h = k.h and (d.window_end <= p_since) is not true
               and (d.key, d.scope) is not distinct from (p_key, p_scope)
             union all
             -- h + 0 selects the index of windows, which skips the earlier ones.
             select d.* from public.dedup_ledger d
             where not k.untimed and d.h + 0 = k.h and d.window_end > p_since
               and (d.key, d.scope) is not distinct from (p_key, p_scope)
             offset 0) d
$$;
