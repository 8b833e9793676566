-- Has the payload gone to clean?
--
-- delivered is true if an equal payload has: as the first copy, as a stored delivery, or from an earlier line.
--
-- If only channels in observe mode have sent it, and this record's channel is enforced, then delivered is false
-- and only_observed is true.
--
-- If the consumer has rejected it and still wants it, then delivered is true, and wanted is pass or review.
-- rejected_at says when; see dedup_wanted. Otherwise wanted is null.
--
--   p_has_rejection  the consumer has rejected some delivery of the row
create or replace function dedup_has_gone(
    p_lines dedup_line[], p_line dedup_line, p_verdict dedup_verdict, p_facts dedup_facts,
    p_pending dedup_pending, p_has_rejection boolean
) returns dedup_gone
language plpgsql volatile
as $$
declare
    -- An observed first copy that is redelivered must not become the repeat of a later change back.
    observed_again constant boolean := p_facts.observed_first and p_line.observed;
    gone           dedup_gone;
    rejection      record;
begin
    gone.delivered := p_verdict.status = 'SEEN'
        or (p_facts.delivered and not observed_again)
        or dedup_among(p_facts, p_pending.delivered);

    if p_has_rejection and not observed_again then
        rejection := dedup_wanted(
            p_line.scope, dedup_row_key(p_line, p_verdict), p_verdict.row_first,
            p_line.payload, coalesce(p_line.canonical, p_line.payload),
            array(select coalesce(p_lines[n].canonical, p_lines[n].payload) from unnest(p_pending.lines) n));
        gone.delivered := gone.delivered or rejection.wanted is not null;

        if p_verdict.fresh then -- a redelivery keeps its verdict
            gone.wanted := nullif(rejection.wanted, 'no');
            gone.rejected_at := rejection.rejected_at;
        end if;
    end if;

    if p_line.observed_flows is not null and not p_line.observed and gone.delivered and p_verdict.status = 'DRIFT' then
        gone.only_observed := not dedup_among(p_facts, p_pending.enforced)
            and dedup_only_observed(p_line, dedup_row_key(p_line, p_verdict), p_verdict.row_first);
        gone.delivered := not gone.only_observed;
    end if;

    return gone;
end
$$;
