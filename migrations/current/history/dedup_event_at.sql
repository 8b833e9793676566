-- Returns the event of a raw record, whatever its key and state. The planner inlines it.
--
-- The inner query uses an index that holds the address as one number. Two addresses can share that number, so the
-- outer query compares them exactly. An offset that was truncated and written again has two events; the later counts.
create or replace function dedup_event_at(p_topic uuid, p_partition integer, p_offset bigint)
returns setof dedup_sighting
language sql stable
as $$
    select e.*
    from (select s.* from public.dedup_sighting s
          where uuid_hash_extended(s.origin_topic, s.origin_partition) / 2 + s.origin_offset
                = uuid_hash_extended(p_topic, p_partition) / 2 + p_offset
          offset 0) e
    where (e.origin_topic, e.origin_partition, e.origin_offset) = (p_topic, p_partition, p_offset)
    order by e.origin_epoch desc
    limit 1
$$;
