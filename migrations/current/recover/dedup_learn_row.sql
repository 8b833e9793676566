-- Returns the row of a key that a duplicate was compared with, if the ledger has it. The planner inlines it.
--
--   p_first  the row's first_seen_at
--   p_time   the duplicate's timestamp, or null
create or replace function dedup_learn_row(p_scope text, p_key text, p_first timestamptz, p_time timestamptz)
returns table (place tid, retry_count bigint, alias_of text)
language sql stable
as $$
    select d.place, d.retry_count, d.alias_of::text
    from (select public.dedup_digest(p_scope, p_key) as h, public.dedup_untimed(p_scope, p_first) as untimed
          where p_key is not null
          offset 0) k,
         lateral (select d.ctid as place, d.* from public.dedup_ledger d
                  where k.untimed and d.h = k.h and d.first_seen_at = p_first
                  union all
                  select d.ctid, d.* from public.dedup_ledger d
                  where not k.untimed and d.first_seen_at = p_first
                    and d.ctid = any((select public.dedup_places(p_scope, p_key, p_first, p_time))::tid[])
                  offset 0) d
    where d.key = p_key and d.scope = p_scope
    order by d.closed_at is null desc
    limit 1
$$;
