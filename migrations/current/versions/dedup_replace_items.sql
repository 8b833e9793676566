-- Closes the open review items that a new one replaces, and audits that. They have its row and payload, but their
-- records lie in a gap, so they may have no output to release. Their events remain as held copies.
--
-- An item of dedup_own_item is replaced only by one with its reason code, and only if both are surely one message.
--
--   p_new  the event that is about to open an item
create or replace function dedup_replace_items(p_new dedup_sighting) returns void
language plpgsql volatile
as $$
declare
    v_item record;
begin
    if p_new.reason in ('drift.equal_file', 'drift.after_window') then
        return;
    end if;

    for v_item in
        select e.*
        from dedup_equal_events(p_new.scope, coalesce(p_new.row_key, p_new.key), p_new.row_first_seen_at,
                                  p_new.payload_sha256, p_new.hash_mode, p_new.canonical_sha256) e
        where (e.state = 'open') is true
          and (e.reason = p_new.reason or not (dedup_own_item(e.reason) or dedup_own_item(p_new.reason)))
          and exists (select from dedup_in_gap(e.topic, e.partition, e.epoch, e."offset"))
    loop
        update dedup_sighting s set state = null
        where s.ctid = v_item.place and s.seen_at = v_item.seen_at and s.state = 'open'
          and (not dedup_neighbor_reason(s.reason) or (s.key, s.flow) = (p_new.key, p_new.flow));
        continue when not found; -- it is another document, or a person has just dismissed it

        insert into dedup_action (actor, kind, scope, key, place, reason, detail)
        select 'dedup', 'close', p_new.scope, v_item.key, concat_ws('/', p.topic, p.partition, v_item."offset"),
               'its record lies in a gap, and an equal copy is in review instead', jsonb_build_object('outcome', 'done')
        from dedup_position p
        where p.topic_id = v_item.topic and p.partition = v_item.partition;
    end loop;
end
$$;
