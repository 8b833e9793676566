-- Which verdicts may still change?
--
-- Returns their indexes into p_verdicts. Every DRIFT is among them. A SEEN is among them if the consumer has
-- rejected a delivery of its row, if it may be a change back to the first version, or if only channels in observe
-- mode have sent that version. The lines of dedup_hold_neighbors never are, nor are the files that dedup_judge has
-- called repeats.
create or replace function dedup_undecided(
    p_lines dedup_line[], p_stored dedup_row[], p_verdicts dedup_verdict[],
    p_rejected_rows integer[], p_reverts boolean
) returns integer[]
language plpgsql volatile
as $$
begin
    -- Only a change or a rejection can alter a verdict, and most chunks meet neither.
    if cardinality(p_rejected_rows) = 0
       and not exists (select from (select (unnest(p_verdicts)).status) v where v.status = 'DRIFT')
       and not exists (select from (select (unnest(p_stored)).drift_count) r where r.drift_count > 0) then
        return '{}';
    end if;

    return array(
        with changed_before as (
            select r.ordinality from unnest(p_stored) with ordinality r where r.drift_count > 0
        ), changed_in_chunk as (
            select d.head from unnest(p_verdicts) d where d.status = 'DRIFT'
        )
        select v.ordinality from unnest(p_verdicts) with ordinality v
        where v.status = 'DRIFT' and p_lines[v.line].held_as is null and v.reason is distinct from 'drift.repeated'
           or v.status = 'SEEN' and case
            when p_lines[v.line].held_as is not null then false
            -- The first version was only observed.
            when p_reverts and p_lines[v.line].observed_flows is not null and v.hit in (table changed_before)
                 and dedup_first_only_observed(p_lines[v.line], p_verdicts[v.ordinality], p_stored[v.hit]) then true
            -- It may be the resend of a rejected delivery.
            when v.hit = any(p_rejected_rows) then
                not v.fresh or dedup_may_repeat(p_lines[v.line], p_verdicts[v.ordinality])
            -- Otherwise it could only be a change back, which needs a change before it.
            when not p_reverts then false
            when not (v.hit in (table changed_before) or v.head in (table changed_in_chunk)) then false
            when dedup_is_file(p_lines[v.line].kind) then false -- it has no versions
            when dedup_may_undo_release(p_lines[v.line], p_verdicts[v.ordinality]) then true
            -- Any other change back has a new envelope. So it matches by an alias, or has other bytes than the row.
            when p_lines[v.line].kind is null then v.matched is not null
            else p_lines[v.line].payload <> coalesce(p_stored[v.hit].payload, p_lines[v.head].payload)
        end);
end
$$;
