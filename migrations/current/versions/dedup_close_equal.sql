-- Closes open review items because an equal payload went to clean, and audits that.
--
--   p_places, p_times  each item's event: its ctid, and the time that selects its month partition
--   p_raws             the delivered record, as in dedup_delivered. A Kafka record is topic-ID/partition/offset.
create or replace function dedup_close_equal(p_places tid[], p_times timestamptz[], p_raws text[]) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    c_id_length constant integer := 36; -- of a topic ID
    item        record;
    v_action    bigint;
    v_actions   bigint[] := array_fill(null::bigint, array[cardinality(p_places)]);
begin
    for item in
        select x.nth, s.scope, s.key,
               -- The audit log names topics, so replace the ID if it is known.
               coalesce((select p.topic || substr(x.raw, c_id_length + 1) from dedup_position p
                         where p.topic_id::text = left(x.raw, c_id_length) limit 1), x.raw) as delivered,
               -- The held copy is a Kafka record, or else an API request.
               coalesce((select concat_ws('/', p.topic, s.origin_partition, s.origin_offset) from dedup_position p
                         where p.topic_id = s.origin_topic and p.partition = s.origin_partition),
                        format('api:%s/%s', s.origin_client, s.origin_attempt)) as held
        from unnest(p_places, p_times, p_raws) with ordinality x (place, seen_at, raw, nth),
             lateral (select s.* from dedup_sighting s
                      where s.ctid = x.place and (s.seen_at = x.seen_at and s.state = 'open') is true
                      for no key update) s
    loop
        insert into dedup_action (actor, kind, scope, key, place, reason, detail)
        values ('dedup', 'close', item.scope, item.key, item.held,
                format('an equal payload went to clean from %s', item.delivered),
                jsonb_build_object('outcome', 'done', 'origin', item.delivered))
        returning id into v_action;
        v_actions[item.nth] := v_action;
    end loop;

    update dedup_sighting s set state = 'released', delivered_as = 'equal', action = x.action
    from unnest(p_places, p_times, v_actions) x (place, seen_at, action)
    where s.ctid = x.place and (s.seen_at = x.seen_at) is true and x.action is not null;
end
$$;
