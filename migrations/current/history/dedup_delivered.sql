-- Returns when a payload, or an equal one, has gone to clean for a message. It is dedup_versions for one
-- payload, and reads only that payload's events.
-- A record that is decided or queued counts, because a redelivery or the next sender sends it.
-- So does an import. The planner inlines it.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   how                      original, correction, observed or release; none that the consumer has rejected
--   id, queued               of a release
--   raw                      the record's address; for an original or an event it has the topic ID
create or replace function dedup_delivered(
    p_scope text, p_key text, p_first timestamptz, p_payload bytea, p_mode text, p_canonical bytea
)
returns table (how text, at timestamptz, id uuid, queued boolean, raw text)
language sql stable
as $$
    -- As the message's first copy.
    select 'original', d.first_seen_at, null::uuid, false,
           coalesce(d.origin_attempt::text, concat_ws('/', d.origin_topic, d.origin_partition, d.origin_offset))
    from public.dedup_ledger d
    where d.ctid = any(public.dedup_places(p_scope, p_key, p_first, null)) and d.first_seen_at = p_first
      and (d.payload_sha256 = p_payload or (d.hash_mode = p_mode and d.canonical_sha256 = p_canonical))
      -- An API request sends nothing to clean. A row imported from a list of keys has no attempt, and no record
      -- either. So it is left out when dedup_rehashed_deliveries asks, which it does without a mode.
      and (d.origin_gate = public.dedup_gate_kafka()
           or (d.origin_gate = public.dedup_gate_import() and coalesce(d.origin_attempt, p_mode) is not null))
      and coalesce(d.closed_by, 'reopened') = 'reopened' -- not closed, or only by a reopen
      and not exists (
          select from public.dedup_in_gap(d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset))
      and not exists (select from public.dedup_rejections(p_scope, p_key, p_first) r
                      where r.payload = d.payload_sha256 and r.facts->>'equalBefore' = '0')

    union all
    -- As a correction, or as a change that observe mode let through.
    select coalesce(e.delivered_as, e.reason), e.seen_at, null, false, concat_ws('/', e.topic, e.partition, e."offset")
    from public.dedup_equal_drifts(p_scope, p_key, p_first, p_payload, p_mode, p_canonical) e
    where (e.reason = 'correction' or (e.delivered_as = 'observed' and e.reason is distinct from 'drift.repeated'))
      and not exists (select from public.dedup_rejected(
          public.dedup_delivery(e.topic, e.partition, e."offset", e.seen_at), e.payload))

    union all
    -- As a release.
    select 'release', r.at, r.id, r.queued, r.raw from public.dedup_releases(p_scope, p_key, p_first) r
    where (r.payload = p_payload or (r.mode = p_mode and r.canonical = p_canonical))
      and not exists (select from public.dedup_rejected(r.id::text, r.payload))
$$;
