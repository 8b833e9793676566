-- Says whether a DRIFT with this reason code was held with its neighbor; see dedup_match_neighbors and
-- dedup_mark_neighbors. The planner inlines it.
create or replace function dedup_neighbor_reason(p_reason text) returns boolean
language sql immutable
as $$
    select coalesce(p_reason in ('drift.other_flow', 'drift.other_year', 'drift.other_recipient'), false)
$$;
