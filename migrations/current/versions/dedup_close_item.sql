-- Closes an open review item because an equal payload went to clean, and audits that.
--
--   p_place, p_seen_at  the item's event: its ctid, and the time that selects its month partition
--   p_raw               the delivered record, as in dedup_delivered. A Kafka record is topic-ID/partition/offset.
create or replace function dedup_close_item(p_place tid, p_seen_at timestamptz, p_raw text) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
declare
    c_id_length constant integer := 36; -- of a topic ID
    v_item      dedup_sighting;
    v_delivered text;
    v_held      text;
    v_action    bigint;
begin
    select s.* into v_item
    from dedup_sighting s
    where s.ctid = p_place and s.seen_at = p_seen_at and s.state = 'open'
    for no key update;
    if not found then
        return;
    end if;

    -- The audit log names topics, so replace the ID if it is known.
    select p.topic || substr(p_raw, c_id_length + 1) into v_delivered
    from dedup_position p
    where p.topic_id::text = left(p_raw, c_id_length)
    limit 1;
    if not found then
        v_delivered := p_raw;
    end if;

    -- The held copy is a Kafka record, or else an API request.
    select concat_ws('/', p.topic, v_item.origin_partition, v_item.origin_offset) into v_held
    from dedup_position p
    where p.topic_id = v_item.origin_topic and p.partition = v_item.origin_partition;
    if not found then
        v_held := format('api:%s/%s', v_item.origin_client, v_item.origin_attempt);
    end if;

    insert into dedup_action (actor, kind, scope, key, place, reason, detail)
    values ('dedup', 'close', v_item.scope, v_item.key, v_held,
            format('an equal payload went to clean from %s', v_delivered),
            jsonb_build_object('outcome', 'done', 'origin', v_delivered))
    returning id into v_action;

    update dedup_sighting s
    set state = 'released', delivered_as = 'equal', action = v_action
    where s.ctid = p_place and s.seen_at = p_seen_at;
end
$$;
