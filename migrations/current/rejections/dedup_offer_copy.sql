-- Opens a review item for a copy that was held as the resend of a delivery, which the consumer has now rejected.
-- A clerk can then release the copy in its place. The caller holds the scope lock.
--
--   p_scope, p_key, p_first  the row that held it: ledger scope, primary key, first_seen_at
--   p_facts                  see dedup_give_back; 'item' names the copy
create or replace function dedup_offer_copy(p_scope text, p_key text, p_first timestamptz, p_facts jsonb) returns void
language plpgsql volatile
as $$
declare
    e         record;
    v_account text;
begin
    select x.* into e from dedup_row_events(p_scope, p_key, p_first) x
    where dedup_delivery(x.origin_topic, x.origin_partition, x.origin_offset, x.seen_at) = p_facts->>'item';
    if not found then
        return;
    end if;

    -- Only a DRIFT can have a review item, so a SEEN is counted as one from now on.
    if e.status = 'SEEN' then
        v_account := split_part(p_scope, ':', 1) || ':' || (e.event).flow;
        perform dedup_account(v_account, date_trunc('hour', e.seen_at, 'UTC'), 'DRIFT', 1, 0);
        perform dedup_account(v_account, date_trunc('hour', e.seen_at, 'UTC'), 'SEEN', -1, 0);
        update dedup_ledger d set drift_count = d.drift_count + 1
        where d.ctid = any(dedup_places(p_scope, p_key, p_first, null)) and d.first_seen_at = p_first;
    end if;

    e.place := coalesce(e.place, dedup_unpack(e.origin_topic, e.origin_partition, e.origin_epoch, e.origin_offset));
    update dedup_sighting s
    set status = 'DRIFT', reason = 'drift.rejected', state = 'open', delivered_as = null, action = null,
        hash_mode = p_facts->>'mode',
        canonical_sha256 = case when p_facts->>'mode' <> 'raw' then decode(p_facts->>'version', 'hex') end
    where s.ctid = e.place and s.seen_at = e.seen_at;
end
$$;
