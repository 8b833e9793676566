-- Says whether a DRIFT with this reason code opens a review item even if its payload has had one: a change
-- back, a rejected version, an equal file, a copy from a later window, or one that is held with its neighbor.
-- Its event is therefore always stored. The planner inlines it.
create or replace function dedup_own_item(p_reason text) returns boolean
language sql immutable
as $$
    select coalesce(
        p_reason in ('drift.reverted', 'drift.rejected', 'drift.equal_file', 'drift.after_window',
                     'drift.other_flow', 'drift.other_year', 'drift.other_recipient'), false)
$$;
