-- What becomes of the record? Returns its reason code, from the answers to the other questions of dedup_on_drift_4.
--
-- dedup_after_rejection_1 decides for a version that the consumer has rejected and still wants, and
-- dedup_drift_reason_1 for any other. The planner inlines this function.
create or replace function dedup_decide_drift_1(
    p_gate smallint, p_reverts boolean, p_line dedup_line_2, p_verdict dedup_verdict_1,
    p_facts dedup_facts_1, p_pending dedup_pending_1,
    p_gone dedup_gone_1, p_replaced_at timestamptz, p_difference dedup_difference_1, p_on_drift text
) returns text
language sql volatile
as $$
    select case
        when p_gone.wanted is not null then public.dedup_after_rejection_1(
            p_gate, p_line, public.dedup_row_key_1(p_line, p_verdict), p_verdict.row_first, p_gone.rejected_at,
            p_passes => p_gone.wanted = 'pass' and p_reverts,
            p_in_review => public.dedup_among_1(p_facts, p_pending.in_review))

        else public.dedup_drift_reason_1(
            p_difference => p_difference.reason,
            p_on_drift => p_on_drift,
            p_decided_as => p_facts.decided_as,
            p_delivered => p_gone.delivered,
            p_changes_back => p_replaced_at is not null,
            p_in_review => public.dedup_in_review_1(p_line, p_facts, p_pending, p_replaced_at),
            p_bytes_in_review => p_facts.bytes_in_review
                                 or (p_facts.bytes_again and p_facts.hash_ids[1] = any(p_pending.in_review)),
            p_has_record => p_gate = public.dedup_gate_kafka_1() or p_reverts)
    end
$$;
