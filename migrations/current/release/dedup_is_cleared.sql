-- Says whether the checks let a held copy go to clean under a key: nothing stands in its way, and its item's state has
-- not changed since the request. Older releases give an equal file no key. The planner inlines it.
create or replace function dedup_is_cleared(r dedup_request) returns boolean
language sql immutable
as $$
    select r.is_release and r.repeats is null and r.how is null and r.compare is null
       and coalesce(r.expect_state = coalesce(r.item_state, 'none'), true)
       and (not r.equal_file or r.document_kind is not distinct from 'file.copy')
$$;
