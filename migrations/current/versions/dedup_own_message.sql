-- Says whether a review item with this reason code may be a message of its own, so that the delivery of an equal
-- payload does not close it. The planner inlines it.
create or replace function dedup_own_message(p_reason text) returns boolean
language sql immutable
as $$
    select coalesce(
        p_reason in ('drift.equal_file', 'drift.after_window', 'drift.other_flow', 'drift.other_recipient'), false)
$$;
