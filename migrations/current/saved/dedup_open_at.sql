-- Returns the open review items of a raw record: that of its held copy, or that of its rejected delivery.
-- The planner inlines it.
create or replace function dedup_open_at(p_topic uuid, p_partition integer, p_offset bigint)
returns setof dedup_sighting
language sql stable
as $$
    select s.* from public.dedup_sighting s
    where (s.origin_topic, s.origin_partition, s.origin_offset) = (p_topic, p_partition, p_offset)
      and s.state is not null and (s.state = 'open') is true
    union all
    select s.* from public.dedup_decision d, public.dedup_rejection_item(d) s
    where (d.doc#>>'{rejected,topic}')::uuid = p_topic and (d.doc#>>'{rejected,offset}')::bigint = p_offset
      and (d.doc#>>'{rejected,partition}')::integer = p_partition and (d.item_state = 'open') is true
$$;
