-- Returns the verdict of the record that a redrive has sent to raw, once the filter has committed it.
-- p_doc is a state.Resend. The planner inlines it.
create or replace function dedup_redriven_verdict(p_doc jsonb) returns table (verdict text)
language sql stable
as $$
    select coalesce(
        -- It has a review item,
        (select s.status::text from public.dedup_sighting s
         where s.state is not null
           and s.origin_topic = p.topic_id and s.origin_partition = p.partition and s.origin_offset = r.to_offset
         limit 1),
        -- or it has made a row,
        (select 'NEW' from (select l.* from public.dedup_ledger l
                            where l.h = public.dedup_digest(r.scope, r.key) offset 0) d
         where d.origin_topic = p.topic_id and d.origin_partition = p.partition and d.origin_offset = r.to_offset
         limit 1),
        -- or it has another event,
        (select s.status::text from public.dedup_sighting s
         where s.scope = r.scope and s.key = r.key
           and s.origin_topic = p.topic_id and s.origin_partition = p.partition and s.origin_offset = r.to_offset
         limit 1),
        -- or it was one of the many resends whose events are not kept.
        'SEEN')
    from public.dedup_as_request(p_doc) r, public.dedup_position p
    where p.topic_id = r.to_topic_id and p.partition = r.to_partition and p.w_offset > r.to_offset
$$;
