-- Returns the delivery that a person compares an item with, as state.LastDelivery: the last other version that the
-- consumer has accepted, or else the first. It is null if there is none in Kafka.
create or replace function dedup_compared_with(p_item dedup_sighting) returns jsonb
language plpgsql stable
as $$
begin
    if p_item.row_first_seen_at is null then
        return null;
    end if;

    return (
        select jsonb_build_object(
            'flow', v.flow, 'sha256', encode(v.payload, 'hex'), 'raw', concat_ws('/', v.topic, v.partition, v."offset"),
            'topic', (select p.topic from dedup_position p where p.topic_id = v.topic and p.partition = v.partition),
            'original', v.how = 'original', 'at', v.at, 'recordTime', v.record_time)
        from dedup_versions(p_item.scope, coalesce(p_item.row_key, p_item.key), p_item.row_first_seen_at) v
        where v.topic is not null and v.payload <> p_item.payload_sha256
          and v.how <> 'observed' and not v.other_message and (v.how = 'original' or not v.rejected)
        order by v.at desc, v."offset" desc
        limit 1);
end
$$;
