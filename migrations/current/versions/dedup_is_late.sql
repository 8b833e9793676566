-- Would a correction replace a newer version?
--
-- It is true for a new change or cancellation that a later version has overtaken on another partition. It is false
-- for an original, which may pass behind its changes. The planner inlines it.
create or replace function dedup_is_late(
    p_lines dedup_line[], p_stored dedup_row[], p_line dedup_line, p_verdict dedup_verdict,
    p_pending dedup_pending, p_gone dedup_gone, p_on_drift text
) returns boolean
language sql volatile
as $$
    select case
        when not p_verdict.fresh then false -- a redelivery keeps its verdict
        when p_gone.delivered or p_gone.wanted is not null then false
        when p_line.kind in ('original', 'blanket', 'release') then false
        when p_on_drift = 'declared' or p_line.kind in ('change', 'cancellation', 'other') then
            public.dedup_overtaken(p_lines, p_verdict, p_stored[p_verdict.hit].place, p_pending.last_line)
        else false
    end
$$;
