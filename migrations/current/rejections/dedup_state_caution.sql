-- Returns 'followed' if a file reports a state, by its type or its feed's answer, and the feed has delivered a
-- later file. Otherwise it returns null.
create or replace function dedup_state_caution(r dedup_request) returns text
language plpgsql stable
as $$
begin
    if r.reports_state or exists (select from dedup_feed_answer(r.account, r.feed) a where a.answer = 'counts') then
        return case when dedup_feed_followed(r) then 'followed' end;
    end if;
    return null;
end
$$;
