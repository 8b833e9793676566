-- What does the flow want for this record?
--
-- Returns review, drop, pass or declared. That is the line's on_drift, unless the document's history expects this
-- version, or there is a doubt that only a person can settle. The first case that applies counts.
--
-- declared means that the record says it changes its document, as an order change does. It passes like pass, but
-- not as a change back. For p_difference.expected, see dedup_document_differs.
--
-- p_resend is from dedup_is_resend, or null. The planner inlines this function.
create or replace function dedup_flow_wants(
    p_line dedup_line, p_verdict dedup_verdict, p_facts dedup_facts, p_gone dedup_gone,
    p_difference dedup_difference, p_resend text
) returns text
language sql volatile
as $$
    select case
        -- Two formats never have one hash, so on_drift: pass would deliver each invoice in both.
        when p_difference.reason = 'drift.same_invoice' and p_line.on_drift = 'drop'
             and p_gone.only_observed is not true then 'drop'
        when p_difference.reason = 'drift.same_invoice' then 'review'

        -- Dropping another document would lose it, and passing it would leave it without a row.
        when p_facts.other_document then 'review'

        -- The channel that has sent it may have been enforced at that time.
        when p_gone.only_observed and p_line.scope not like '%:\_observed' then 'review'

        when p_line.on_drift = 'drop' and not p_difference.expected then 'drop'

        -- Its hash may differ from a delivered one only by the syntax or the hash mode.
        when p_difference.reason = 'drift.other_syntax' then 'review'
        when not p_gone.delivered and p_line.mode <> any(p_facts.release_modes) then 'review'

        when p_difference.expected then 'declared'
        when p_line.on_drift = 'report' then 'review'

        -- It may be a resend that only looks like a change.
        when p_line.on_drift = 'pass' and p_resend = 'likely' then 'review'
        when p_line.on_drift = 'pass' and p_line.hash_revised
             and public.dedup_has_old_hash(p_verdict.row_first) then 'review'

        else p_line.on_drift
    end
$$;
