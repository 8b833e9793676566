-- Lists the arrivals of a message: its first record, the copies that have an event, and its releases. They
-- are ordered by (seen_at, "offset"). The planner inlines it.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   keys                     the copy's own, and the one that matched
--   envelope                 with version, it is the same for a retry of the transport
--   version                  a hash that equal payloads share
--   delivered_at             when this very copy went to clean or was queued for it, or null
--   release                  the row of dedup_resend, for a release. Without an event it has no seen_at.
create or replace function dedup_arrivals_1(p_scope text, p_key text, p_first timestamptz) returns table (
    seen_at timestamptz, "offset" bigint, keys text[], envelope text, version bytea, delivered_at timestamptz, release dedup_resend
)
language sql stable
as $$
    with original as (
        select coalesce(d.canonical_sha256, d.payload_sha256) as version from public.dedup_ledger d
        where d.ctid = any(public.dedup_places_1(p_scope, p_key, p_first, null)) and d.first_seen_at = p_first limit 1)
    select p_first, -1, array[p_key], p_key, coalesce((select o.version from original o), ''), p_first, null::public.dedup_resend
    union all
    select s.seen_at, s.origin_offset, array[s.key, s.matched] || string_to_array((s.event).aliases, ' '), s.key,
           case when s.status = 'SEEN' then coalesce((select o.version from original o), '') else coalesce((s.event).canonical_sha256, (s.event).payload_sha256) end,
           case when s.reason = 'correction' or s.state = 'released' then s.seen_at end, null
    from public.dedup_row_events_1(p_scope, p_key, p_first) s
    union all
    select (select e.seen_at from public.dedup_event_sent_1(q.doc) e), (q.doc#>>'{raw,offset}')::bigint, r.keys, q.doc->>'key', coalesce(r.canonical, r.payload), r.at, q
    from public.dedup_releases_1(p_scope, p_key, p_first) r join public.dedup_resend q on q.id = r.id
$$;
