-- Returns the event of the record that a release or redrive sends. The planner inlines it.
--
-- A receipt of release 0.2.0 has no topic ID. Among topics of one name, the payload hash and,
-- for a release, the tenant and key select its event.
create or replace function dedup_request_event(r dedup_request) returns table (
    place tid, seen_at timestamptz, scope text, key text,
    status text, state text, action bigint, reason text, delivered_as text,
    row_first_seen_at timestamptz, row_key text, matched text, payload bytea, mode text, canonical bytea,
    topic_id uuid
)
language sql stable
as $$
    select e.*, p.topic_id
    from public.dedup_position p,
         (values (null), (r.key)) k (key), -- a review item under any key, or else any event under this one
         public.dedup_event_of(r.scope, k.key, r.payload, p.topic_id, p.partition, null, r."offset") e
    where p.partition = r.partition and coalesce(p.topic_id = r.topic_id, p.topic = r.topic)
      and e.payload = r.payload
      and (r.topic_id is not null or not r.is_release
           or (split_part(e.scope, ':', 1), e.key) = (split_part(r.scope, ':', 1), r.key))
    limit 1
$$;
