-- Closes the later item of an equal pair, audits that, and returns true. Its event remains as a held copy.
--
-- The later item loses its hash, also if it stays open: a release of the first one must not close an item that
-- differs from it, as in an ignored bank account.
create or replace function dedup_join_items(p_pair dedup_item_pair) returns boolean
language plpgsql volatile
as $$
declare
    c_first constant dedup_item := p_pair.first;
    c_later constant dedup_item := p_pair.later;
    v_first dedup_sighting;
    v_later dedup_sighting;
    v_joins boolean;
begin
    v_first := dedup_lock_item(c_first."topicId", c_first.partition, c_first."offset", c_first."seenAt");
    v_later := dedup_lock_item(c_later."topicId", c_later.partition, c_later."offset", c_later."seenAt");
    if v_later.seen_at is null then
        return false;
    end if;

    v_joins := p_pair.equal;
    if v_joins and (v_first.seen_at is null or not exists (
        select from dedup_completed_delivery(v_later) d where d.last ? 'name'))
    then
        return false; -- a person is deciding on one of them
    end if;

    update dedup_sighting s
    set state = case when not v_joins then s.state end, hash_mode = 'raw', canonical_sha256 = null
    where (s.origin_topic, s.origin_partition, s.origin_offset)
          = (v_later.origin_topic, v_later.origin_partition, v_later.origin_offset)
      and (s.seen_at = v_later.seen_at) is true and s.state is not null;

    if v_joins then
        insert into dedup_action (actor, kind, scope, key, place, reason, detail)
        values ('dedup', 'close', v_later.scope, v_later.key,
                concat_ws('/', c_later.topic, v_later.origin_partition, v_later.origin_offset),
                format('an equal copy is in review instead: %s/%s/%s',
                       c_first.topic, v_first.origin_partition, v_first.origin_offset),
                jsonb_build_object('outcome', 'done'));
    end if;
    return v_joins;
end
$$;
