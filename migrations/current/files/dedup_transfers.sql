-- Returns the files that came under some transport IDs: the first copies, and the duplicates that have an event.
-- A record in a gap never gets an output, so it is left out. The planner inlines it.
--
--   p_from, p_to        when they were registered. Each OR keeps the planner from an index on that time.
--   id                  the transport ID, which a file's row or event stores as its envelope
--   row_key, row_first  the row that the file has made or met
--   reason              of a duplicate; 'first' for a first copy
create or replace function dedup_transfers(p_ids text[], p_from timestamptz, p_to timestamptz)
returns table (
    id text, scope text, flow text, key text, row_key text, row_first timestamptz, reason text,
    gate smallint, at timestamptz, "offset" bigint
)
language sql stable
as $$
    select f.envelope::text, f.scope::text, f.flow::text, f.key::text, f.row_key::text, f.row_first, f.reason,
           f.origin_gate, f.at, f.origin_offset
    from (select d.scope, d.flow, d.key, d.key as row_key, d.first_seen_at as row_first, 'first' as reason,
                 d.first_seen_at as at, d.envelope,
                 d.origin_gate, d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset
          from public.dedup_ledger d
          where d.envelope = any(p_ids)
            and (d.first_seen_at > p_from or d.first_seen_at = p_from)
            and (d.first_seen_at < p_to or d.first_seen_at = p_to)
          union all
          select s.scope, s.flow, s.key, coalesce(s.row_key, s.key), s.row_first_seen_at, s.reason::text,
                 s.seen_at, s.envelope,
                 s.origin_gate, s.origin_topic, s.origin_partition, s.origin_epoch, s.origin_offset
          from public.dedup_sighting s
          where s.envelope = any(p_ids)
            and (s.seen_at > p_from or s.seen_at = p_from)
            and (s.seen_at < p_to or s.seen_at = p_to)
          offset 0) f
    where f.key like 'file:%' and not exists (
        select from public.dedup_in_gap(f.origin_topic, f.origin_partition, f.origin_epoch, f.origin_offset))
$$;
