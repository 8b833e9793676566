-- Returns state.Review: what a rejection's item shows of the copy that was delivered.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
create or replace function dedup_review_facts(p_scope text, p_key text, p_first timestamptz, p_delivery text)
returns jsonb
language plpgsql stable
as $$
declare
    sent record;
    own  record;
    held record;
begin
    select v.* into sent from dedup_versions(p_scope, p_key, p_first) v where v.delivery = p_delivery;

    -- A release does not store these facts, but its record's event does, or the rejection that it repeats.
    select e.origin_epoch, e.record_time, e.source_name into own from dedup_event_sent(sent.release) e;

    select d.expires_at, d.sent_by, d.feed into held from dedup_ledger d
    where d.ctid = any(dedup_places(p_scope, p_key, p_first, null)) and d.first_seen_at = p_first
    order by d.expires_at limit 1;

    return coalesce(
        (select d.doc#>'{rejected,review}' from dedup_decision d where d.id = (sent.release->>'repeats')::uuid),
        jsonb_build_object(
            'epoch', coalesce(sent.epoch, own.origin_epoch),
            'recordTime', coalesce(sent.record_time, own.record_time),
            'name', coalesce(sent.source_name, own.source_name),
            'envelope', sent.envelope,
            'sender', held.sent_by,
            'feed', held.feed,
            'expiresAt', held.expires_at));
end
$$;
