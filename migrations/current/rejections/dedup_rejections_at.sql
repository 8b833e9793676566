-- Returns the rejections at an address. The parameters are those of dedup_dismiss. The planner inlines it.
create or replace function dedup_rejections_at(
    p_topics uuid[], p_partition integer, p_offset bigint, p_client text, p_attempt text
) returns setof dedup_decision
language sql stable
as $$
    -- Those of a Kafka record.
    select d.* from public.dedup_decision d
    where (d.doc#>>'{rejected,topic}')::uuid = any(p_topics) and (d.doc#>>'{rejected,offset}')::bigint = p_offset
      and (d.doc#>>'{rejected,partition}')::integer = p_partition
    union all
    -- An imported document has no record. Its address has the rejection's ID as attempt; see dedup_rejection_item.
    select d.* from public.dedup_decision d
    where d.id = substring(p_attempt from '^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$')::uuid
      and p_client = 'import:' and d.item_state is not null
$$;
