-- Returns the event of a raw record, if it has one. It uses the index as dedup_event_at does. The planner inlines it.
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
    select e.ctid, e.seen_at, e.scope::text, e.key::text,
           e.status::text, e.state::text, e.action, e.reason::text, e.delivered_as::text,
           e.row_first_seen_at, e.row_key::text, e.matched::text,
           e.payload_sha256, e.hash_mode::text, e.canonical_sha256
    from (select s.ctid, s.* from public.dedup_sighting s
          where uuid_hash_extended(s.origin_topic, s.origin_partition) / 2 + s.origin_offset
                = uuid_hash_extended(p_topic, p_partition) / 2 + p_offset
          offset 0) e
    where (e.origin_offset, e.origin_partition, e.origin_topic, e.origin_epoch)
          = (p_offset, p_partition, p_topic, coalesce(p_epoch, e.origin_epoch))
      and case when p_key is null then e.state is not null or e.key is null
               else e.scope = p_scope and e.key = p_key end
    limit 1
$$;
