-- Returns a row if a raw record lies in a gap, so that it never gets an output. The planner inlines it.
create or replace function dedup_in_gap(p_topic uuid, p_partition integer, p_epoch integer, p_offset bigint)
returns setof bigint
language sql stable
as $$
    select g.id from public.dedup_gap g
    where g.topic_id = p_topic and g.partition = p_partition
      and (g.from_epoch, g.from_offset) <= (p_epoch, p_offset) and (p_epoch, p_offset) < (g.to_epoch, g.to_offset)
    offset 0
$$;
