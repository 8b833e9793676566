-- Returns 'followed' if a file reports a state, by its type or its feed's answer, and the feed has delivered a
-- later file. Otherwise it returns null.
--
--   p_doc  state.Resend
create or replace function dedup_state_caution(p_doc jsonb) returns text
language plpgsql stable
as $$
begin
    if (p_doc#>>'{document,state}')::boolean or exists (
        select from dedup_feed_answer(p_doc->>'account', p_doc#>>'{document,feed}') a where a.answer = 'counts')
    then
        return case when dedup_feed_followed(p_doc) then 'followed' end;
    end if;
    return null;
end
$$;
