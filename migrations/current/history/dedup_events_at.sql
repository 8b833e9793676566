-- Returns the events of a raw address. An offset that was truncated and written again has two. The planner inlines it.
--
-- The inner queries use indexes that hold the address as one number. Two addresses can share that number, so the
-- outer query compares them exactly.
--
--   place  the event's ctid, or null if it is packed
create or replace function dedup_events_at(p_topic uuid, p_partition integer, p_offset bigint)
returns table (place tid, event dedup_sighting)
language sql stable
as $$
    select x.place, x.event
    from ((select s.ctid, s from public.dedup_sighting s
           where uuid_hash_extended(s.origin_topic, s.origin_partition) / 2 + s.origin_offset
                 = uuid_hash_extended(p_topic, p_partition) / 2 + p_offset
           offset 0)
          union all
          select null, e
          from (select p as pack from public.dedup_pack p
                where uuid_hash_extended(p.origin_topic, p.origin_partition) / 2 + p.origin_block
                      = uuid_hash_extended(p_topic, p_partition) / 2 + public.dedup_block(p_offset)
                  and p_offset = any(p.origin_offsets)
                offset 0) p,
               public.dedup_pack_events(p.pack, array_positions((p.pack).origin_offsets, p_offset)) e
         ) x (place, event)
    where ((x.event).origin_topic, (x.event).origin_partition, (x.event).origin_offset)
          = (p_topic, p_partition, p_offset)
$$;
