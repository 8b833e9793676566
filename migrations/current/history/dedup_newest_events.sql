-- Returns a sample of the newest events after p_since, in some scopes or in all if p_scopes is null. Ordering the
-- view dedup_event would sort all packed events of that time. The planner inlines it.
create or replace function dedup_newest_events(p_scopes text[], p_since timestamptz, p_limit integer)
returns setof dedup_sighting
language sql stable
as $$
    (select s.* from public.dedup_sighting s
     where s.seen_at > p_since and (p_scopes is null or s.scope = any(p_scopes))
     order by s.seen_at desc limit p_limit)
    union all
    (select e.*
     from (select p as pack, p.seen_at from public.dedup_pack p
           where p.seen_at > p_since and (p_scopes is null or p.scope = any(p_scopes))
             and p.flow like '%' -- selects the indexes on the time
           order by p.seen_at desc limit p_limit) p,
          public.dedup_pack_events(p.pack, null) e
     order by p.seen_at desc limit p_limit)
    order by seen_at desc limit p_limit
$$;
