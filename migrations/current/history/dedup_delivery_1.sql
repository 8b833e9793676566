-- Names a delivery by its raw record. An API request has none, and its time stands in. The planner inlines it.
create or replace function dedup_delivery_1(p_topic uuid, p_partition integer, p_offset bigint, p_at timestamptz) returns text
language sql stable
as $$
    select concat_ws('/', coalesce(p_topic::text, extract(epoch from p_at)::text), case when p_topic is not null then p_partition end, p_offset)
$$;
