-- Returns a row's DRIFT events whose payload equals the given one, by raw or canonical hash.
-- Records in a gap never get an output, so their events are left out. The planner inlines it.
--
--   p_scope, p_key, p_first  the row: ledger scope, primary key, first_seen_at
--
-- The joined text is what the two indexes hold. No other index can serve it, so a plan made
-- for empty tables stays fast when a key has thousands of events.
create or replace function dedup_equal_drifts_2(p_scope text, p_key text, p_first timestamptz, p_payload bytea, p_mode text, p_canonical bytea)
returns table (
    place tid, seen_at timestamptz, key text, reason text, state text, delivered_as text, payload bytea,
    gate smallint, topic uuid, partition integer, epoch integer, "offset" bigint
)
language sql stable
as $$
    select e.ctid, e.seen_at, e.key::text, e.reason::text, e.state::text, e.delivered_as::text, e.payload_sha256,
           e.origin_gate, e.origin_topic, e.origin_partition, e.origin_epoch, e.origin_offset
    from (select s.ctid, s.* from public.dedup_sighting s
          where s.scope || ' ' || coalesce(s.row_key, s.key) = p_scope || ' ' || p_key and s.status like 'DRIFT' and s.payload_sha256 = p_payload
          union all
          select s.ctid, s.* from public.dedup_sighting s
          where s.scope || ' ' || coalesce(s.row_key, s.key) = p_scope || ' ' || p_key and s.canonical_sha256 = p_canonical
            and s.hash_mode = p_mode and s.payload_sha256 <> p_payload and p_canonical is not null
          offset 0) e
    where e.row_first_seen_at = p_first and e.status = 'DRIFT'
      and not exists (select from public.dedup_in_gap_1(e.origin_topic, e.origin_partition, e.origin_epoch, e.origin_offset))
$$;
