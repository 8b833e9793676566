-- Returns the verdict of the record that a redrive has sent to raw, once the filter has committed it.
-- p_doc is a state.Resend. The planner inlines it.
create or replace function dedup_redriven_verdict(p_doc jsonb) returns table (verdict text)
language sql stable
as $$
    select coalesce(
        -- It has a review item,
        (select s.status::text from public.dedup_sighting s
         where s.state is not null
           and s.origin_topic = p.topic_id and s.origin_partition = p.partition and s.origin_offset = sent.at_offset
         limit 1),
        -- or it has made a row,
        (select 'NEW' from (select l.* from public.dedup_ledger l where l.h = sent.h offset 0) d
         where d.origin_topic = p.topic_id and d.origin_partition = p.partition and d.origin_offset = sent.at_offset
         limit 1),
        -- or it has another event,
        (select s.status::text from public.dedup_sighting s
         where s.scope = p_doc->>'scope' and s.key = p_doc->>'key'
           and s.origin_topic = p.topic_id and s.origin_partition = p.partition and s.origin_offset = sent.at_offset
         limit 1),
        -- or it was one of the many resends whose events are not kept.
        'SEEN')
    from public.dedup_position p,
         (select (p_doc#>>'{to,offset}')::bigint at_offset,
                 public.dedup_digest(p_doc->>'scope', p_doc->>'key') h) sent
    where p.topic_id = (p_doc->>'toTopicId')::uuid and p.partition = (p_doc#>>'{to,partition}')::integer
      and p.w_offset > sent.at_offset
$$;
