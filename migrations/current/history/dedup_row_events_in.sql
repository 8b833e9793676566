-- Returns those of dedup_row_events that are from p_from to p_to, and reads no other month. Each OR keeps the planner
-- from the index on the time. The planner inlines it.
create or replace function dedup_row_events_in(
    p_scope text, p_key text, p_first timestamptz, p_from timestamptz, p_to timestamptz
) returns table (
    place tid, version xid, seen_at timestamptz, key text, row_key text, matched text,
    status text, state text, reason text,
    origin_topic uuid, origin_partition integer, origin_epoch integer, origin_offset bigint, event dedup_sighting
)
language sql stable
as $$
    (select s.ctid, s.xmin, s.seen_at, s.key::text, s.row_key::text, s.matched::text,
            s.status::text, s.state::text, s.reason::text,
            s.origin_topic, s.origin_partition, s.origin_epoch, s.origin_offset, s
     from public.dedup_sighting s
     -- The first two conditions have the form in which the index holds them. The third is exact.
     where s.row_first_seen_at at time zone 'UTC' = p_first at time zone 'UTC'
       and hashtext(coalesce(s.row_key, s.key)) = hashtext(p_key)
       and (s.scope, coalesce(s.row_key, s.key)) is not distinct from (p_scope, p_key)
       and (s.seen_at > p_from or s.seen_at = p_from) and (s.seen_at < p_to or s.seen_at = p_to)
     offset 0)
    union all
    select null::tid, null::xid, e.seen_at, e.key::text, null::text, null::text,
           'SEEN'::text, null::text, null::text,
           e.origin_topic, e.origin_partition, e.origin_epoch, e.origin_offset, e
    from public.dedup_packed_key(array[p_scope], p_key, p_first, p_first) e
    where e.seen_at between p_from and p_to
$$;
