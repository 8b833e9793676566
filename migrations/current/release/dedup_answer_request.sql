-- Returns state.Held for a request that has passed the steps of dedup_advance_resend. Its field 'how' is set if the
-- copy must not be sent; see dedup_find_equal and dedup_superseded.
create or replace function dedup_answer_request(r dedup_request, p_step text) returns jsonb
language plpgsql volatile
as $$
declare
    v_held jsonb;
begin
    if r.repeats is not null then
        return dedup_send_again(r, p_step);
    end if;

    v_held := jsonb_build_object(
        'state', r.item_state, 'by', r.decided_by, 'rowKey', r.row_key, 'neighbor', r.neighbor, 'caution', r.caution,
        'how', r.how, 'deliveredAt', r.delivered_at, 'changeBack', r.change_back, 'compare', r.compare);
    if p_step = 'send' and dedup_is_cleared(r) then
        v_held := v_held || jsonb_build_object('registeredAt', r.own_row_at, 'follows', case
            when not r.equal_file then dedup_last_corrections(r.scope, r.row_key, r.first_seen_at, r.id) end);
    end if;
    return v_held;
end
$$;
