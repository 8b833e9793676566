-- The columns of dedup_versions_1 that release 0.7.0 reads. The planner inlines it.
create or replace function dedup_deliveries_1(p_scope text, p_key text, p_first timestamptz) returns table (
    delivery text, released boolean, at timestamptz, payload bytea, version bytea, flow text,
    topic uuid, partition integer, epoch integer, "offset" bigint, rejected boolean
)
language sql stable
as $$
    select v.delivery, v.how = 'release', v.at, v.payload, v.version, v.flow,
           v.topic, v.partition, v.epoch, v."offset", v.rejected
    from public.dedup_versions_1(p_scope, p_key, p_first) v
$$;
