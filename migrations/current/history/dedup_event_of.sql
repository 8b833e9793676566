-- Returns the event of a raw record, if it has one. Its place is null if it is packed. The planner inlines it.
--
--   p_scope, p_key  the event must have these. With a null key it must be a review item, or have no key.
--   p_payload       is not used
--   p_epoch         null matches any
create or replace function dedup_event_of(
    p_scope text, p_key text, p_payload bytea, p_topic uuid, p_partition integer, p_epoch integer, p_offset bigint
) returns table (
    place tid, seen_at timestamptz, scope text, key text,
    status text, state text, action bigint, reason text, delivered_as text,
    row_first_seen_at timestamptz, row_key text, matched text, payload bytea, mode text, canonical bytea
)
language sql stable
as $$
    select x.place, e.seen_at, e.scope::text, e.key::text,
           e.status::text, e.state::text, e.action, e.reason::text, e.delivered_as::text,
           e.row_first_seen_at, e.row_key::text, e.matched::text,
           e.payload_sha256, e.hash_mode::text, e.canonical_sha256
    from public.dedup_events_at(p_topic, p_partition, p_offset) x, lateral (select (x.event).*) e
    where e.origin_epoch = coalesce(p_epoch, e.origin_epoch)
      and case when p_key is null then e.state is not null or e.key is null
               else e.scope = p_scope and e.key = p_key end
    limit 1
$$;
