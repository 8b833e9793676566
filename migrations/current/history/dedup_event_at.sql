-- Returns the event of a raw record, whatever its key and state. Of two, the later counts. The planner inlines it.
create or replace function dedup_event_at(p_topic uuid, p_partition integer, p_offset bigint)
returns setof dedup_sighting
language sql stable
as $$
    select (e.event).* from public.dedup_events_at(p_topic, p_partition, p_offset) e
    order by (e.event).origin_epoch desc
    limit 1
$$;
