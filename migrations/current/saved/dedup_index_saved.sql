-- Applies a range of the items topic to dedup_saved. Returns false if the range does not start where the last one
-- ended, as after a restore.
--
--   p_page  state.SavedPage. It has each key once
create or replace function dedup_index_saved(p_page jsonb) returns boolean
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
set jit = off
as $$
declare
    v_topic constant text := p_page->>'topic';
    v_group constant text := p_page->>'group';
begin
    update dedup_saved_topic t
    set applied = (p_page->>'to')::bigint,
        written_at = case when p_page ? 'writtenAt' then (p_page->>'writtenAt')::timestamptz
                          when not p_page ? 'rolled' then t.written_at end
    where (t.topic, t.group_name, t.topic_id, t.applied)
          = (v_topic, v_group, (p_page->>'topicId')::uuid, (p_page->>'from')::bigint);
    if not found then
        return false;
    end if;

    delete from dedup_saved s where s.key = any(array(select jsonb_array_elements_text(p_page->'deleted')));

    insert into dedup_saved (
        key, topic, group_name, "offset", check_at, tenant, role, part, parts, payload_sha256,
        seen_at, item_topic, item_partition, item_offset, source_name, source_topic, source_partition, source_offset)
    select x->>'key', v_topic, v_group, (x#>>'{at,offset}')::bigint, now() + interval '1 day', x->>'tenant',
           x->>'role', (x->>'part')::integer, (x->>'parts')::integer, decode(x->>'sha256', 'hex'),
           (x#>>'{item,seenAt}')::timestamptz, (x#>>'{item,topicId}')::uuid, (x#>>'{item,partition}')::integer,
           (x#>>'{item,offset}')::bigint, x#>>'{source,topic}', (x->>'sourceTopicId')::uuid,
           (x#>>'{source,partition}')::integer, (x#>>'{source,offset}')::bigint
    from jsonb_array_elements(p_page->'parts') x
    on conflict (key) do update
    set topic = excluded.topic, group_name = excluded.group_name, "offset" = excluded."offset",
        seen_at = excluded.seen_at, role = excluded.role, closed_at = null;
    return true;
end
$$;
