-- Is an earlier version of a document, which comes back, only an old copy that was sent again?
--
--   certain   These very bytes have arrived before, so it is no change back.
--   likely    It has no new control number. It never passes without a review.
--   unlikely  It comes in an envelope that this version has not had.
--
-- p_known is from dedup_known_copies. The planner inlines this function.
create or replace function dedup_is_resend(
    p_lines dedup_line[], p_line dedup_line, p_verdict dedup_verdict, p_facts dedup_facts, p_known jsonb
) returns text
language sql stable
as $$
    select case
        when p_known ? concat(p_line.payload) then 'certain'
        when p_line.key not like 'document:%' then 'likely' -- an XML invoice has no control number at all
        when p_facts.envelope_again then 'likely'
        when p_known ? concat(coalesce(p_line.canonical, p_line.payload), ' ', p_line.envelope) then 'likely'
        when p_verdict.hit = 0 and p_verdict.status = 'SEEN' -- it equals a first copy in this chunk
             and p_line.envelope is not distinct from p_lines[p_verdict.head].envelope then 'likely'
        else 'unlikely'
    end
$$;
