-- What becomes of the record? Returns its reason code, from the answers to the other questions of dedup_on_drift.
--
-- dedup_after_rejection decides for a version that the consumer has rejected and still wants, and
-- dedup_drift_reason for any other. The planner inlines this function.
create or replace function dedup_decide_drift(
    p_gate smallint, p_reverts boolean, p_line dedup_line, p_verdict dedup_verdict,
    p_facts dedup_facts, p_pending dedup_pending,
    p_gone dedup_gone, p_replaced_at timestamptz, p_difference dedup_difference, p_on_drift text
) returns text
language sql volatile
as $$
    select case
        when p_gone.wanted is not null then public.dedup_after_rejection(
            p_gate, p_line, public.dedup_row_key(p_line, p_verdict), p_verdict.row_first, p_gone.rejected_at,
            p_passes => p_gone.wanted = 'pass' and p_reverts,
            p_in_review => public.dedup_among(p_facts, p_pending.in_review))

        else public.dedup_drift_reason(
            p_difference => p_difference.reason,
            p_on_drift => p_on_drift,
            p_decided_as => p_facts.decided_as,
            p_delivered => p_gone.delivered,
            p_changes_back => p_replaced_at is not null,
            p_in_review => public.dedup_in_review(p_line, p_facts, p_pending, p_replaced_at),
            p_bytes_in_review => p_facts.bytes_in_review
                                 or (p_facts.bytes_again and p_facts.hash_ids[1] = any(p_pending.in_review)),
            p_has_record => p_gate = public.dedup_gate_kafka() or p_reverts)
    end
$$;
