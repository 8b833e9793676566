-- Returns the event of a raw record, if it has one. A null p_epoch matches any. The planner inlines it.
--
-- Only review items have an index by address. A key has few events unless it has many
-- corrections, and those differ in their payload.
create or replace function dedup_event_of_1(
    p_scope text, p_key text, p_payload bytea, p_topic uuid, p_partition integer, p_epoch integer, p_offset bigint
) returns table (
    place tid, seen_at timestamptz, scope text, key text, status text, state text, action bigint, reason text, delivered_as text,
    row_first_seen_at timestamptz, row_key text, matched text, payload bytea, mode text, canonical bytea
)
language sql stable
as $$
    select e.ctid, e.seen_at, e.scope::text, e.key::text, e.status::text, e.state::text, e.action, e.reason::text, e.delivered_as::text,
           e.row_first_seen_at, e.row_key::text, e.matched::text, e.payload_sha256, e.hash_mode::text, e.canonical_sha256
    from ((select s.ctid, s.* from public.dedup_sighting s where s.scope = p_scope and s.key = p_key limit 200)
          union all
          select s.ctid, s.* from public.dedup_sighting s
          where substr(s.payload_sha256, 1, 7) = substr(p_payload, 1, 7)
            and exists (select from public.dedup_sighting k where k.scope = p_scope and k.key = p_key offset 200)
          union all
          select s.ctid, s.* from public.dedup_sighting s
          where p_key is null and s.state is not null and (s.origin_topic, s.origin_partition, s.origin_offset) = (p_topic, p_partition, p_offset)
          offset 0) e
    where (e.origin_offset, e.origin_partition, e.origin_topic, e.origin_epoch) = (p_offset, p_partition, p_topic, coalesce(p_epoch, e.origin_epoch))
    limit 1
$$;
