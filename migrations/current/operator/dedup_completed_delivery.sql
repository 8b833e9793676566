-- Returns what the consumer has now of an open item's message: its last delivery, as state.LastDelivery.
-- The planner inlines it.
--
-- There is no result if that delivery cannot stand for the item, whatever its payload. It is {"waits": true} while
-- a release of the message is queued, or the delivery or the item may still lack its output.
create or replace function dedup_completed_delivery(p_item dedup_sighting) returns table (last jsonb)
language sql stable
as $$
    with versions as (
        select v.*
        from public.dedup_list_versions(p_item.scope, coalesce(p_item.row_key, p_item.key), p_item.row_first_seen_at) v
    ), latest as (
        select v.*, bool_or(v.queued) over () as any_queued, bool_or(v.other_message) over () as any_other
        from versions v
        -- A recovered correction has the time of its recovery, so a release names those that it follows.
        where not exists (select from versions r where r.release->'follows' ? v.delivery)
        order by v.at desc, v."offset" desc
        limit 1
    )
    select case when w.waits then jsonb_build_object('waits', true) else jsonb_build_object(
        'name', v.delivery, 'flow', v.flow, 'sha256', encode(v.payload, 'hex'),
        'raw', concat_ws('/', v.topic, v.partition, v."offset"),
        'topic', (select p.topic from public.dedup_position p where p.topic_id = v.topic and p.partition = v.partition),
        'original', v.how = 'original', 'at', v.at, 'recordTime', v.record_time) end
    from latest v,
         lateral (select v.any_queued or exists (
             select
             from (values (p_item.origin_topic, p_item.origin_partition, p_item.origin_offset),
                          (v.topic, v.partition, v."offset")) r (topic, partition, "offset"),
                  public.dedup_position p
             where p.topic_id = r.topic and p.partition = r.partition and (p.w_offset > r."offset") is not true
         ) as waits offset 0) w
    -- Another message has a row of its own, whose later versions are not among these.
    where (v.any_other or v.gate <> public.dedup_gate_kafka()) is not true
      -- Release 0.2.0 did not store the topic of a release.
      and (w.waits or (not v.rejected and v.topic is not null))
      -- A reopen closes the row.
      and exists (
          select from public.dedup_ledger d
          where d.ctid = any(public.dedup_places(
                    p_item.scope, coalesce(p_item.row_key, p_item.key), p_item.row_first_seen_at, null))
            and d.first_seen_at = p_item.row_first_seen_at and d.closed_at is null)
$$;
