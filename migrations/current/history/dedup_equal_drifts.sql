-- Returns a row's DRIFT events whose payload equals the given one, as dedup_equal_events does.
-- Records in a gap never get an output, so their events are left out. The planner inlines it.
create or replace function dedup_equal_drifts(
    p_scope text, p_key text, p_first timestamptz, p_payload bytea, p_mode text, p_canonical bytea
)
returns table (
    place tid, seen_at timestamptz, key text, reason text, state text, delivered_as text, payload bytea,
    gate smallint, topic uuid, partition integer, epoch integer, "offset" bigint
)
language sql stable
as $$
    select e.*
    from public.dedup_equal_events(p_scope, p_key, p_first, p_payload, p_mode, p_canonical) e
    where not exists (select from public.dedup_in_gap(e.topic, e.partition, e.epoch, e."offset"))
$$;
