-- Returns how far a group has read its items topic, as state.SavedProgress.
--
--   p_log  state.SavedLog: the topic as Kafka has it now
--
-- If the topic was replaced, as by a mirror, or has lost records, its index is dropped so that it is read again.
-- The open items are then saved again, because nobody knows which records are left.
create or replace function dedup_follow_saved_topic(p_log jsonb) returns jsonb
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set jit = off
as $$
declare
    v_topic constant text := p_log->>'topic';
    v_group constant text := p_log->>'group';
    v_id    constant uuid := p_log->>'topicId';
    v_from  constant bigint := p_log->>'from';
    v_to    constant bigint := p_log->>'to';
    known   dedup_saved_topic;
begin
    select t.* into known from dedup_saved_topic t where (t.topic, t.group_name) = (v_topic, v_group);

    if (known.topic_id = v_id and known.first_offset = v_from and known.applied <= v_to) is not true then
        insert into dedup_saved_topic (topic, group_name, topic_id, first_offset, applied)
        values (v_topic, v_group, v_id, v_from, v_from)
        on conflict (topic, group_name) do update set topic_id = v_id, first_offset = v_from, applied = v_from
        returning * into known;

        with dropped as (
            delete from dedup_saved s where (s.topic, s.group_name) = (v_topic, v_group)
            returning s.item_topic, s.item_partition, s.item_offset
        )
        insert into dedup_unsaved (seen_at, due_at, topic, partition, "offset")
        select s.seen_at, now(), s.origin_topic, s.origin_partition, s.origin_offset
        from (select distinct * from dropped) d, dedup_open_at(d.item_topic, d.item_partition, d.item_offset) s
        on conflict do nothing;
    end if;

    return jsonb_build_object('applied', known.applied, 'writtenAt', known.written_at);
end
$$;
