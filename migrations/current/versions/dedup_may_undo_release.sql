-- May a record with a producer's ID take back a version that a person has released?
--
--     order 1 says 20, then 10, which is released, and then 20 again
--
-- It has no envelope that tells a change back from a late resend, so a person must decide.
create or replace function dedup_may_undo_release(p_line dedup_line, p_verdict dedup_verdict) returns boolean
language plpgsql stable
as $$
begin
    if p_line.kind is not null or p_verdict.matched is not null or p_line.on_drift <> 'review' or p_line.observed
       or not dedup_producer_id(p_line.key) then
        return false;
    end if;
    return exists (select from dedup_releases(p_line.scope, p_line.key, p_verdict.row_first));
end
$$;
