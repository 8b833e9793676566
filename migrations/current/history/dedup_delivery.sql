-- Returns the name by which a rejection refers to a delivery. For a Kafka record that is topic-ID/partition/offset.
-- An API request or an import has no topic, and is named seconds-since-1970/offset. The planner inlines it.
create or replace function dedup_delivery(p_topic uuid, p_partition integer, p_offset bigint, p_at timestamptz)
returns text
language sql stable
as $$
    select concat_ws('/',
        coalesce(p_topic::text, extract(epoch from p_at)::text),
        case when p_topic is not null then p_partition end,
        p_offset)
$$;
