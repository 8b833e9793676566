-- Returns a row's DRIFT events whose payload equals the given one, by raw or canonical hash, also those in a gap.
-- The planner inlines it.
--
--   p_scope, p_key, p_first  the row: ledger scope, primary key, first_seen_at
--
-- Each inner query compares the row's time, its key and the hash, but in the odd form in which one index holds them.
-- No other index can serve that form, so a plan made for empty tables stays fast when a key has thousands of events.
-- The outer query then compares the scope and the key exactly.
--
-- The test of seen_at skips the months before the row, and its OR keeps the planner from the index on
-- that column. An event is older than its row only if a redelivery moved it there, or the clock went back.
create or replace function dedup_equal_events(
    p_scope text, p_key text, p_first timestamptz, p_payload bytea, p_mode text, p_canonical bytea
)
returns table (
    place tid, seen_at timestamptz, key text, reason text, state text, delivered_as text, payload bytea,
    gate smallint, topic uuid, partition integer, epoch integer, "offset" bigint
)
language sql stable
as $$
    select e.ctid, e.seen_at, e.key::text, e.reason::text, e.state::text, e.delivered_as::text, e.payload_sha256,
           e.origin_gate, e.origin_topic, e.origin_partition, e.origin_epoch, e.origin_offset
    from (-- The same bytes.
          select s.ctid, s.* from public.dedup_sighting s
          where s.row_first_seen_at at time zone 'UTC' = p_first at time zone 'UTC'
            and hashtext(coalesce(s.row_key, s.key)) = hashtext(p_key)
            and case when s.status = 'DRIFT' then substr(s.payload_sha256, 1, 8) end = substr(p_payload, 1, 8)
            and (s.payload_sha256 = p_payload) is true
            and (s.seen_at > least(p_first, now()) - interval '31 days' or s.seen_at = p_first)
          union all
          -- Other bytes with the same canonical hash.
          select s.ctid, s.* from public.dedup_sighting s
          where s.row_first_seen_at - timestamptz 'epoch' = p_first - timestamptz 'epoch'
            and hashtextextended(coalesce(s.row_key, s.key), 0) = hashtextextended(p_key, 0)
            and substr(s.canonical_sha256, 1, 8) = substr(p_canonical, 1, 8)
            and (s.canonical_sha256 = p_canonical) is true
            and s.hash_mode = p_mode and s.payload_sha256 <> p_payload and p_canonical is not null
            and (s.seen_at > least(p_first, now()) - interval '31 days' or s.seen_at = p_first)
          offset 0) e
    where e.scope = p_scope and coalesce(e.row_key, e.key) = p_key and e.status = 'DRIFT'
$$;
