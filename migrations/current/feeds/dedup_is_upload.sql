-- Says by its reason code whether a duplicate file is an upload of its own, and not a transport's retry. Each such
-- file has an event, while a retry may only be counted. The planner inlines this function.
create or replace function dedup_is_upload(p_reason text) returns boolean
language sql immutable
as $$
    select coalesce(p_reason in ('drift.equal_file', 'feed.repeats', 'drift.rejected', 'correction'), false)
$$;
