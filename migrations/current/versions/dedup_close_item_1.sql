-- Closes an open review item because an equal payload went to clean, and audits that.
--
--   p_place, p_seen_at  its event
--   p_raw               the delivered record, as in dedup_delivered_1
create or replace function dedup_close_item_1(p_place tid, p_seen_at timestamptz, p_raw text) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
declare
    e        dedup_sighting;
    v_action bigint;
begin
    select s.* into e from dedup_sighting s where s.ctid = p_place and s.seen_at = p_seen_at and s.state = 'open' for no key update;
    if not found then
        return;
    end if;
    select p.topic || substr(p_raw, 37) into p_raw
    from (select p.topic, 1 as rank from dedup_position p where p.topic_id::text = left(p_raw, 36) union all select left(p_raw, 36), 2) p order by p.rank limit 1;
    insert into dedup_action (actor, kind, scope, key, place, reason, detail)
    values ('dedup', 'close', e.scope, e.key,
            coalesce((select concat_ws('/', p.topic, e.origin_partition, e.origin_offset) from dedup_position p
                      where p.topic_id = e.origin_topic and p.partition = e.origin_partition), format('api:%s/%s', e.origin_client, e.origin_attempt)),
            format('an equal payload went to clean from %s', p_raw), jsonb_build_object('outcome', 'done', 'origin', p_raw))
    returning id into v_action;
    update dedup_sighting s set state = 'released', delivered_as = 'equal', action = v_action where s.ctid = p_place and s.seen_at = p_seen_at;
end
$$;
