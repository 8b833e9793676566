-- Returns the event of the record that a release or redrive sends: a review item under any key, or else an event under
-- the request's. Its place is null if it is packed. The planner inlines it.
--
-- A receipt of release 0.2.0 has no topic ID. Among topics of one name, the payload hash and,
-- for a release, the tenant and key select its event.
create or replace function dedup_request_event(r dedup_request) returns table (
    place tid, seen_at timestamptz, scope text, key text,
    status text, state text, action bigint, reason text, delivered_as text,
    row_first_seen_at timestamptz, row_key text, matched text, payload bytea, mode text, canonical bytea,
    topic_id uuid, origin_epoch integer, record_time timestamptz, source_name text
)
language sql stable
as $$
    select x.place, e.seen_at, e.scope::text, e.key::text,
           e.status::text, e.state::text, e.action, e.reason::text, e.delivered_as::text,
           e.row_first_seen_at, e.row_key::text, e.matched::text,
           e.payload_sha256, e.hash_mode::text, e.canonical_sha256,
           e.origin_topic, e.origin_epoch, e.record_time, e.source_name
    from public.dedup_position p,
         lateral (select * from public.dedup_events_at(p.topic_id, p.partition, r."offset") offset 0) x,
         lateral (select (x.event).*) e
    where p.partition = r.partition and coalesce(p.topic_id = r.topic_id, p.topic = r.topic)
      and e.payload_sha256 = r.payload
      and (e.state is not null or e.key is null or (e.scope, e.key) = (r.scope, r.key))
      and (r.topic_id is not null or not r.is_release
           or (split_part(e.scope, ':', 1), e.key) = (split_part(r.scope, ':', 1), r.key))
    order by e.state is null
    limit 1
$$;
