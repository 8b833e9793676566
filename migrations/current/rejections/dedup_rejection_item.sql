-- Returns the review item of a rejection in the form of an event, so that the queue lists it with the held copies.
-- It is no copy, and so it is not stored in dedup_sighting. Its time is that of the rejection.
-- An imported document has no record, so its item is addressed by the rejection's ID; see ledger.RejectedImport.
create or replace function dedup_rejection_item(p_rejection dedup_decision) returns dedup_sighting
language plpgsql stable
as $$
declare
    v_doc    constant jsonb := p_rejection.doc;
    v_facts  constant jsonb := v_doc->'rejected';
    v_review constant jsonb := v_facts->'review';
    item     public.dedup_sighting;
begin
    item.seen_at := v_doc->>'at';
    item.status := 'DRIFT';
    item.reason := 'drift.rejected';
    item.state := case when p_rejection.item_state in ('open', 'dismissed') then p_rejection.item_state end;
    item.action := p_rejection.item_action;

    item.scope := v_doc->>'scope';
    item.key := v_doc->>'key';
    item.row_first_seen_at := v_doc->>'firstSeenAt';
    item.flow := v_facts->>'flow';
    item.payload_sha256 := decode(v_facts->>'sha256', 'hex');
    item.canonical_sha256 := decode(v_facts->>'version', 'hex');
    item.record_time := v_review->>'recordTime';
    item.envelope := v_review->>'envelope';
    item.source_name := v_review->>'name';
    item.sent_by := v_review->>'sender';
    item.feed := v_review->>'feed';

    if v_facts ? 'topic' then
        item.origin_gate := public.dedup_gate_kafka();
        item.origin_topic := v_facts->>'topic';
        item.origin_partition := v_facts->>'partition';
        item.origin_epoch := coalesce(v_review->>'epoch', '0');
        item.origin_offset := v_facts->>'offset';
    else
        item.origin_gate := public.dedup_gate_import();
        item.origin_client := 'import:';
        item.origin_attempt := p_rejection.id;
    end if;

    return item;
end
$$;
