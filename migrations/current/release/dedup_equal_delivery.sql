-- Returns a delivery that is or may be equal to a released copy. It prefers an equal one, then one that the caller
-- can still compare, then one that nobody can. The planner inlines it.
--
--   p_revised_at, p_rules_at  as in dedup_rehashed_deliveries, which also explains the results
--   unread_count              how many deliveries the caller can still compare
create or replace function dedup_equal_delivery(r dedup_request, p_revised_at timestamptz, p_rules_at timestamptz)
returns table (
    how text, at timestamptz, id uuid, queued boolean, raw text,
    payload bytea, record_time timestamptz, equal boolean, unread boolean, unread_count bigint
)
language sql stable
as $$
    select x.*, count(*) filter (where x.unread) over ()
    from public.dedup_messages_of(r) m,
         lateral (select distinct on (y.how, y.raw, y.id) y.*
                  from (-- The deliveries whose stored hash may be outdated,
                        select * from public.dedup_rehashed_deliveries(
                            m.scope, m.key, m.first, r, p_revised_at, p_rules_at)
                        union all
                        -- and those with an equal hash, for which equal is true and unread is false.
                        select z.*, null, null, true, false
                        from public.dedup_delivered(m.scope, m.key, m.first, r.payload, r.mode, r.canonical) z) y
                  order by y.how, y.raw, y.id, y.payload nulls last) x
    -- This release and this record do not count, nor does a release that is queued behind this one.
    where x.id is distinct from r.id
      and not (x.how = 'original' and x.raw = concat_ws('/', r.topic, r.partition, r."offset"))
      and (not x.queued or r.queued_at is null or (x.at, x.id) < (r.queued_at, r.id))
      -- A change back and a rejected version were always delivered before, so only a later delivery counts.
      and (coalesce(r.reason, '') not in ('drift.reverted', 'drift.rejected')
           or (r.reason = 'drift.rejected' and (m.scope, m.key, m.first) <> (r.scope, r.row_key, r.first_seen_at))
           or x.at > r.seen_at
           or (x.at = r.seen_at -- the events of one chunk have one time, so compare offsets
               and substring(x.raw from '/(\d{1,18})$')::bigint > r."offset"
               and x.how = 'correction'
               and split_part(x.raw, '/', 2) = r.partition::text))
      -- What only an observed channel has delivered does not count; see dedup_only_observed.
      and case when r.item_state = 'open' and r.observed is not null
               then not exists (select from public.dedup_versions(m.scope, m.key, m.first) v
                                where v.delivery = x.raw and v.flow = any(r.observed))
               else true end
      and (x.unread or x.equal is not false)
    order by case when x.unread then 2 when x.equal then 1 else 3 end, x.queued, x.at desc
    limit 1
$$;
