-- Must a clerk see a changed copy that would be held without a review item?
--
--     a clerk dismisses a corrected invoice, because the consumer has the original
--     the consumer rejects the original, and the partner sends the correction again
--
-- It is true while the consumer has no version, once for each payload and rejection.
create or replace function dedup_ask_again(
    p_gate smallint, p_line dedup_line, p_verdict dedup_verdict, p_facts dedup_facts, p_pending dedup_pending,
    p_decision text
) returns boolean
language plpgsql volatile
as $$
declare
    v_key       constant text := dedup_row_key(p_line, p_verdict);
    is_silent   constant boolean := p_decision in ('drift.repeated', 'drift.dropped') or p_facts.bytes_in_review;
    v_rejection bigint;
begin
    if is_silent is not true or not p_verdict.fresh or p_line.observed or p_facts.other_document then
        return false;
    end if;

    -- An earlier line of the chunk delivers a version that is more than an order's change, or has opened the item.
    if (p_pending.last_line is not null and (p_pending.kinds ~ '^(change ?)+$') is not true)
       or dedup_among(p_facts, p_pending.in_review) then
        return false;
    end if;

    -- Ask unless an item for the payload is open, or was dismissed after the last rejection.
    v_rejection := dedup_nothing_stands(p_line.scope, v_key, p_verdict.row_first);
    return v_rejection is not null and not exists (
        select
        from dedup_equal_drifts(
                 p_line.scope, v_key, p_verdict.row_first, p_line.payload, p_line.mode, p_line.canonical) e,
             lateral (select s.action from dedup_sighting s where s.ctid = e.place and s.seen_at = e.seen_at offset 0) s
        where (e.gate = dedup_gate_kafka() or p_gate <> dedup_gate_kafka())
          and (e.state = 'open' or e.state = 'dismissed' and s.action > v_rejection));
end
$$;
