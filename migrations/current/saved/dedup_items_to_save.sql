-- Returns the items of dedup_unsaved that are due, as state.UnsavedItem, in the order of their raw records.
-- They are due again up to a minute later, so an item that fails holds up no other.
--
-- It never waits for a row, because a registration or a dismissal locks these rows in another order.
create or replace function dedup_items_to_save(p_limit integer) returns jsonb
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_items jsonb;
begin
    with page as (
        update dedup_unsaved u
        set due_at = now() + least(now() - u.queued_at + interval '2 seconds', interval '1 minute')
        where u.ctid = any(array(select d.ctid from dedup_unsaved d where d.due_at <= now()
                                 order by d.due_at, d."offset" limit p_limit for update skip locked))
        returning u.*
    )
    select jsonb_agg(
        jsonb_build_object(
            'topicId', u.topic, 'partition', u.partition, 'offset', u."offset", 'seenAt', u.seen_at,
            'topic', p.topic, 'committed', p.w_offset > u."offset"
        ) || coalesce(e.facts, '{}')
        order by u.topic, u.partition, u."offset")
    into v_items
    from page u
    left join lateral (select p.* from dedup_position p
                       where p.topic_id = u.topic and p.partition = u.partition limit 1) p on true
    left join lateral (
        select jsonb_build_object(
                   'open', true, 'account', split_part(s.scope, ':', 1) || ':' || s.flow,
                   'invalid', s.status = 'INVALID', 'sha256', encode(s.payload_sha256, 'hex'),
                   'recordTime', s.record_time, 'original', dedup_compared_with(s),
                   'rejected', exists (
                       select from dedup_rejections_at(array[u.topic], u.partition, u."offset", '', '') r
                       where (r.item_state = 'open') is true)) as facts
        from dedup_open_at(u.topic, u.partition, u."offset") s
        where (s.seen_at = u.seen_at) is true
        limit 1) e on true;
    return v_items;
end
$$;
