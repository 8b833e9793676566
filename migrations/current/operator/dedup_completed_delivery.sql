-- Returns what the consumer has now of an open item's message: its last delivery, as state.LastDelivery.
--
-- The result is null if that delivery cannot stand for the item, whatever its payload. It is {"waits": true} while
-- a release of the message is queued, or the delivery or the item may still lack its output.
create or replace function dedup_completed_delivery(p_item dedup_sighting) returns jsonb
language plpgsql stable
as $$
declare
    v_key   constant text := coalesce(p_item.row_key, p_item.key);
    v_first constant timestamptz := p_item.row_first_seen_at;
    v_last  record;
begin
    perform from dedup_ledger d
    where d.ctid = any(dedup_places(p_item.scope, v_key, v_first, null)) and d.first_seen_at = v_first
      and d.closed_at is null;
    if not found then -- as after a reopen
        return null;
    end if;

    with versions as (
        select v.* from dedup_versions(p_item.scope, v_key, v_first) v
    )
    select v.*, bool_or(v.queued) over () as any_queued, bool_or(v.other_message) over () as any_other
    into v_last
    from versions v
    -- A recovered correction has the time of its recovery, so a release names those that it follows.
    where not exists (select from versions r where r.release->'follows' ? v.delivery)
    order by v.at desc, v."offset" desc
    limit 1;

    -- Another message has a row of its own, whose later versions are not among these.
    if not found or v_last.any_other or v_last.gate <> dedup_gate_kafka() then
        return null;
    end if;

    if v_last.any_queued or exists (
        select
        from (values (p_item.origin_topic, p_item.origin_partition, p_item.origin_offset),
                     (v_last.topic, v_last.partition, v_last."offset")) r (topic, partition, "offset"),
             dedup_position p
        where p.topic_id = r.topic and p.partition = r.partition and (p.w_offset > r."offset") is not true)
    then
        return jsonb_build_object('waits', true);
    end if;

    if v_last.rejected or v_last.topic is null then -- release 0.2.0 did not store the topic of a release
        return null;
    end if;

    return jsonb_build_object(
        'name', v_last.delivery, 'flow', v_last.flow, 'sha256', encode(v_last.payload, 'hex'),
        'raw', concat_ws('/', v_last.topic, v_last.partition, v_last."offset"),
        'topic', (select p.topic from dedup_position p
                  where p.topic_id = v_last.topic and p.partition = v_last.partition),
        'original', v_last.how = 'original', 'at', v_last.at, 'recordTime', v_last.record_time);
end
$$;
