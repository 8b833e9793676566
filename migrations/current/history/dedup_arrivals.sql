-- Lists the arrivals of a message: its first record, the copies that have an event, and its releases. They
-- are ordered by (seen_at, "offset"). The planner inlines it.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   "offset"                 of the raw record; -1 for the first record, so that it sorts before its chunk's copies
--   keys                     the copy's own, and the one that matched
--   kind, envelope           as in dedup_line
--   payload, version         the hash of its bytes, and one that equal payloads share
--   delivered_at             when this very copy went to clean or was queued for it; null if it was held or rejected
--   release                  the row of dedup_resend, for a release. Without an event it has no seen_at.
create or replace function dedup_arrivals(p_scope text, p_key text, p_first timestamptz) returns table (
    seen_at timestamptz, "offset" bigint, keys text[], kind text, envelope text, payload bytea, version bytea,
    delivered_at timestamptz, release dedup_resend
)
language sql stable
as $$
    with original as (
        -- Always one row, so that the events are listed even if the ledger row was purged.
        select d.document_kind, d.envelope, d.payload_sha256,
               coalesce(d.canonical_sha256, d.payload_sha256, '') as version
        from (select) even_if_purged
        left join public.dedup_ledger d
            on d.ctid = any(public.dedup_places(p_scope, p_key, p_first, null)) and d.first_seen_at = p_first
        limit 1)

    -- The first record. A rejection of its payload means this delivery if no equal one came before it.
    select p_first, -1, array[p_key], o.document_kind, o.envelope, o.payload_sha256, o.version,
           case when not exists (select from public.dedup_rejections(p_scope, p_key, p_first) x
                                 where x.payload = o.payload_sha256 and x.facts->>'equalBefore' = '0')
                then p_first end,
           null::public.dedup_resend
    from original o

    union all
    -- The copies. One counts as delivered if it was a correction or its item was released, unless that was rejected.
    select s.seen_at, s.origin_offset, array[s.key, s.matched] || string_to_array((s.event).aliases, ' '),
           (s.event).document_kind, (s.event).envelope, (s.event).payload_sha256,
           case when s.status = 'SEEN' then o.version
                else coalesce((s.event).canonical_sha256, (s.event).payload_sha256) end,
           case when s.reason = 'correction' then case when not exists (
                    select from public.dedup_rejected(
                        public.dedup_delivery(s.origin_topic, s.origin_partition, s.origin_offset, s.seen_at),
                        (s.event).payload_sha256)) then s.seen_at end
                when s.state = 'released' and coalesce((s.event).canonical_sha256, (s.event).payload_sha256) not in (
                    select x.version from public.dedup_rejections(p_scope, p_key, p_first) x) then s.seen_at
           end,
           null
    from original o, public.dedup_row_events(p_scope, p_key, p_first) s

    union all
    -- The releases that were not rejected, each at the time when its copy arrived.
    select (select e.seen_at from public.dedup_event_sent(q.doc) e), (q.doc#>>'{raw,offset}')::bigint, r.keys,
           q.doc#>>'{document,kind}', q.doc#>>'{document,envelope}', r.payload, coalesce(r.canonical, r.payload),
           r.at, q
    from public.dedup_releases(p_scope, p_key, p_first) r join public.dedup_resend q on q.id = r.id
    where not exists (select from public.dedup_rejected(r.id::text, r.payload))
$$;
