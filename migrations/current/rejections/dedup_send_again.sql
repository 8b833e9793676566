-- Answers a release that sends a rejected delivery again. It returns state.Held, whose field 'how' is set if the
-- consumer has got the payload or a replacement in the meantime, or may get it from the partner.
--
--   r       of which these fields matter most:
--             repeats                        the ID of the rejection, in dedup_decision
--             scope, row_key, first_seen_at  the row of the rejected delivery
--             payload, topic … "offset"      its payload hash and raw record
--             elsewhere                      the document's keys under other key rules
--             again                          the operator has passed --again, so 'how' is never set
--   p_step  as in dedup_advance_resend. Only 'send' returns 'follows'.
--
-- 'how' is null if the release may be sent. Otherwise it is:
--
--   behind                        PostgreSQL may lack deliveries that Kafka has committed
--   repeated, replaced, followed  the row has delivered something in its place; see dedup_successor
--   document                      a row under other key rules has
--   ended                         the row is no longer live, so the partner's resend is NEW
--
-- The other results:
--
--   deliveredAt  when that other delivery was made, or when the row ended
--   state, by    the state of the rejection's review item, if it is open or dismissed, and who set it
--   caution      why it must not be released along with many others; see dedup_caution
--   follows      the corrections that went to clean before it; see dedup_last_corrections
--   rowKey       as in r
create or replace function dedup_send_again(r dedup_request, p_step text) returns jsonb
language plpgsql volatile
as $$
declare
    item    dedup_decision; -- the rejection, which is also its review item
    v_only_delivery boolean;
    v_held  jsonb;
    v_how   text;
    v_at    timestamptz;
begin
    select d.* into item from dedup_decision d where d.id = r.repeats;

    -- Usually the message has only its original delivery, and then there is nothing to compare it with.
    v_only_delivery := item.doc#>'{rejected,released}' = 'false' and not dedup_may_have_versions(
        r.scope, r.row_key, r.first_seen_at, r.id);

    v_held := jsonb_build_object('rowKey', r.row_key, 'caution', case
        when v_only_delivery then dedup_state_caution(r)
        else dedup_caution(r) end);
    if p_step = 'send' and v_only_delivery is not true then
        v_held := v_held || jsonb_build_object(
            'follows', dedup_last_corrections(r.scope, r.row_key, r.first_seen_at, r.id));
    end if;
    if item.item_state in ('open', 'dismissed') then
        v_held := v_held || jsonb_build_object('state', item.item_state, 'by', (
            select jsonb_build_object('actor', a.actor, 'reason', a.reason, 'at', a.at)
            from dedup_action a where a.id = item.item_action));
    end if;
    if r.again then -- --again skips the checks below
        return v_held;
    end if;

    -- After a restore, the partner's resend may be in clean and not yet recovered.
    if cardinality(dedup_behind(array[r.scope], '{both}')) > 0 then
        return v_held || jsonb_build_object('how', 'behind');
    end if;

    -- Has the same row delivered something in its place?
    if v_only_delivery is not true then
        select * into v_how, v_at from dedup_successor(item.doc, coalesce(r.queued_at, 'infinity'));
    end if;

    -- Or has a row that other key rules gave the document?
    if v_how is null and r.elsewhere is not null then
        select 'document', v.at into v_how, v_at
        from unnest(r.elsewhere) o,
             dedup_rows_since(o.scope, o.key, r.since) d,
             dedup_versions(d.scope, d.key, d.first_seen_at) v
        where d.closed_at is null and not v.rejected
          and (d.scope, coalesce(d.alias_of, d.key), d.first_seen_at) <> (r.scope, r.row_key, r.first_seen_at)
          -- An import of these bytes only stood for the delivery that was rejected afterwards.
          and (v.gate = dedup_gate_import() and v.payload = r.payload
               and v.at < (item.doc->>'at')::timestamptz) is not true
          -- It came after the rejected row's first copy. One chunk has one time, so within it the offset decides.
          and (v.at > r.first_seen_at or v.at = r.first_seen_at and (
              v."offset" > r."offset"
              or (v.topic, v.partition) <> (r.topic_id, r.partition)))
          -- An order change is partial and replaces nothing, so it counts only if it is the rejected version itself.
          and (v.kind is distinct from 'change' or v.version = decode(item.doc#>>'{rejected,version}', 'hex'))
        limit 1;
    end if;

    -- Without a live row, the partner's resend passes too, or has passed.
    if v_how is null then
        select 'ended', coalesce(max(least(d.closed_at, d.expires_at)), r.expires_at)
        into v_how, v_at
        from dedup_ledger d
        where d.ctid = any(dedup_places(r.scope, r.row_key, r.first_seen_at, null))
          and d.first_seen_at = r.first_seen_at
        having bool_or(d.closed_at is null and d.expires_at > clock_timestamp()) is not true;
    end if;

    return v_held || jsonb_build_object('how', v_how, 'deliveredAt', v_at);
end
$$;
