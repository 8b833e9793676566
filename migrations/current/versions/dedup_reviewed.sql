-- Says whether a DRIFT with this reason code is meant for review. The other codes come from
-- dedup_drift_reason. It has no SET clause, so the planner inlines it.
create or replace function dedup_reviewed(p_reason text) returns boolean
language sql immutable
as $$
    select coalesce(p_reason not in ('correction', 'drift.repeated', 'drift.dropped'), true)
$$;
