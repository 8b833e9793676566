-- Does a delivered payload come back after another version, and is not just a resend?
--
--     order 1 says 20 under the control number 7, then 10 under 8, then 20 under 9
--     the third equals the first, but without it the consumer would keep 10
--
-- If so, it returns when that other version was delivered, or infinity if an earlier line delivers it.
-- Otherwise it returns null. The planner inlines it.
create or replace function dedup_comes_back(
    p_lines dedup_line[], p_line dedup_line, p_verdict dedup_verdict, p_facts dedup_facts,
    p_pending dedup_pending, p_gone dedup_gone
) returns timestamptz
language sql volatile
as $$
    select case
        when not p_gone.delivered or p_gone.wanted is not null then null
        when not p_verdict.fresh then null -- a redelivery keeps its verdict

        -- A message with its producer's ID.
        when public.dedup_may_undo_release(p_line, p_verdict) then public.dedup_reverts(
            p_lines, p_verdict.line, p_line.key, p_verdict.row_first, p_line.key, p_pending.last_line)

        -- A message that is keyed by its envelope.
        when p_line.kind is null and p_facts.same_envelope then null
        when p_line.kind is null then public.dedup_alias_returns(p_lines, p_verdict, p_pending.last_line)

        -- A document under its own key.
        when p_facts.bytes_again then null
        when p_facts.delivered and p_pending.last_line is null then p_facts.replaced_at
        else public.dedup_reverts(
            p_lines, p_verdict.line, public.dedup_row_key(p_line, p_verdict), p_verdict.row_first,
            coalesce(p_verdict.matched, p_line.key), p_pending.last_line)
    end
$$;
