-- Checks a release or redrive, so that no payload goes to clean twice. It reports the state of the review item, and
-- for a release any delivery that stands in its way. A request calls it before it is queued, and the sender again
-- before it sends.
--
--   p_doc   state.Resend. A caller that can read payloads adds 'compared' and 'revised' of state.Document,
--           and calls again for as long as the result names a delivery to compare.
--   p_step  'look' changes nothing. 'ask' also closes an item whose payload was delivered.
--           'send' also waits for registrations and dismissals, and registers another document's keys.
--
-- Returns state.Held. Its field 'how' is set if the copy must not be sent. It names an equal delivery as
-- dedup_delivered does, or a later version as dedup_superseded does. It is 'unknown' if a delivery could not be
-- compared. For a rejected delivery that is sent again, see dedup_send_again.
create or replace function dedup_advance_resend(p_doc jsonb, p_step text) returns jsonb
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_scope   text := p_doc->>'scope';
    v_own     constant text := concat_ws('/', p_doc#>>'{raw,topic}', p_doc#>>'{raw,partition}', p_doc#>>'{raw,offset}');
    v_first   timestamptz := p_doc->>'firstSeenAt';
    v_matched constant text := coalesce(p_doc->>'matched', p_doc->>'key');
    v_release constant boolean := p_doc->>'kind' = 'release';
    v_queued  constant timestamptz := (
        select r.queued_at from dedup_resend r where r.id = (p_doc->>'id')::uuid and (r.state = 'queued') is true);
    v_row_key text;
    v_late    boolean;     -- the copy is a document that came after its row had ended
    v_shared  text;        -- the alias that has led it to its neighbor
    v_own_row timestamptz; -- of a copy that is held with its neighbor: when its own key got a row
    v_held    jsonb;
    v_event   record; -- of the held copy; its fields are null if it has none
    v_earlier record; -- a delivery that is or may be equal
    v_against record;
begin
    if p_step = 'send' and v_release then
        perform dedup_lock_scopes(dedup_gate_any(), array_agg(x.scope order by x.scope), null, array_agg(0))
        from (select distinct s collate "C" as scope from unnest(array[v_scope, p_doc#>>'{document,scope}']) s
              where s is not null) x;
    end if;
    if p_doc ? 'repeats' then
        return dedup_send_again(p_doc, p_step, v_queued);
    end if;

    -- 1. The review item. That is all that a redrive needs.
    if p_step = 'send' then -- wait for a dismissal
        perform from dedup_sighting s, dedup_event_sent(p_doc) x
        where s.ctid = x.place and s.seen_at = x.seen_at
        for share of s;
    end if;
    select x.* into v_event from dedup_event_sent(p_doc) x;
    v_held := jsonb_build_object('state', v_event.state, 'by', (
        select jsonb_build_object('actor', a.actor, 'reason', a.reason, 'at', a.at)
        from dedup_action a where a.id = v_event.action));
    -- A mirror can have a record at its old address. Both have one ID, and dedup_close_sent closes only one item.
    if p_step = 'ask' and v_event.state = 'open' then
        update dedup_sighting s
        set state = case when v_release then 'released' else 'redriven' end, action = sent.action
        from dedup_resend sent
        where s.ctid = v_event.place and s.seen_at = v_event.seen_at and s.state = 'open'
          and sent.id = (p_doc->>'id')::uuid and sent.state = 'sent' and sent.doc->>'kind' = p_doc->>'kind'
          and sent.doc->>'rawTopicId' <> p_doc->>'rawTopicId';
    end if;
    if not v_release then
        return v_held;
    end if;

    -- 2. The row that held the copy.
    v_row_key := coalesce(
        v_event.row_key,
        v_event.key,
        (select coalesce(l.alias_of, l.key) from dedup_ledger l
         where l.ctid = any(dedup_places(v_scope, v_matched, v_first, null)) and l.first_seen_at = v_first limit 1),
        v_matched);

    -- A copy that is held with its neighbor is another document, so only its own key counts from here on.
    v_late := v_event.reason = 'drift.after_window' and not p_doc ? 'equalFile' and dedup_numbered(p_doc->>'key');
    if (dedup_neighbor_reason(v_event.reason) or v_late) and p_doc ? 'document' then
        v_shared := p_doc->>'matched';
        v_scope := p_doc#>>'{document,scope}';
        v_row_key := p_doc#>>'{document,keys,0}';
        select coalesce(min(d.alias_of), v_row_key), max(d.first_seen_at) into v_row_key, v_own_row
        from dedup_rows_since(v_scope, v_row_key, p_doc) d
        where d.closed_at is null and d.expires_at > clock_timestamp();
        v_first := coalesce(v_own_row, case when v_late then v_event.seen_at else v_first end);
        p_doc := p_doc - 'matched' || jsonb_build_object('scope', v_scope, 'firstSeenAt', v_first);
        v_held := v_held || '{"neighbor": true}';
    end if;
    v_held := v_held || jsonb_build_object('rowKey', v_row_key);
    if v_event.reason = 'drift.rejected' then
        v_held := v_held || jsonb_build_object('caution', dedup_caution(p_doc, v_row_key));
    end if;

    -- 3. An equal file is a message of its own, unless an import has given the file's row a number since. Then the
    -- copy is a resend of that document. A PDF that has matched an alias was only enclosed with one.
    if p_doc ? 'equalFile' and p_doc->>'key' like 'file:%' and dedup_numbered(v_row_key)
       and v_event.matched is null then
        if not p_doc ? 'again' and dedup_nothing_stands(v_scope, v_row_key, v_first) is null then
            p_doc := p_doc - 'equalFile';
        end if;
    end if;
    if p_doc ? 'equalFile' then
        if p_step = 'look' then
            v_held := v_held || jsonb_build_object(
                'caution', dedup_copy_caution(p_doc, v_event.place, v_event.seen_at));
        end if;
        if p_doc#>>'{document,kind}' is distinct from 'file.copy' then -- older releases give it no key
            return v_held;
        end if;

        v_held := v_held || jsonb_build_object('rowKey', p_doc#>'{document,keys,0}');
        if p_step = 'send' and coalesce(p_doc->>'expectState' = coalesce(v_event.state, 'none'), true) then
            v_held := v_held || jsonb_build_object('registeredAt', dedup_release_keys(p_doc, clock_timestamp()));
        end if;
        return v_held;
    end if;

    -- 4. Has an equal payload gone to clean?
    with copy_keys (scope, key) as (
        select v_scope, k from unnest(array[p_doc->>'key', v_row_key]) k
        union
        select p_doc#>>'{document,scope}', k.key
        from jsonb_array_elements_text(p_doc#>'{document,keys}') with ordinality k (key, n)
        where k.n = 1 or (k.key not like 'file:%' and k.key is distinct from v_shared) -- other messages have those
        union select o->>'scope', o->>'key' from jsonb_array_elements(p_doc#>'{document,elsewhere}') o
    ), messages as (
        -- The copy's own row,
        select v_scope as scope, v_row_key as key, v_first as first
        union
        -- that of the same file before an import (see dedup_reject_import),
        select r.facts#>>'{file,scope}', r.facts#>>'{file,key}', (r.facts#>>'{file,first}')::timestamptz
        from dedup_rejections(v_scope, v_row_key, v_first) r
        where r.facts ? 'file'
        union
        -- and those that its keys have had since. A window that ended earlier does not count, because this message
        -- has replaced what was delivered in it.
        select l.scope, coalesce(l.alias_of, l.key), l.first_seen_at
        from copy_keys k, dedup_rows_since(k.scope, k.key, p_doc) l
        where l.first_seen_at >= v_first or least(l.closed_at, l.expires_at) > coalesce(v_event.seen_at, v_first)
    )
    select x.*, count(*) filter (where x.unread) over () as unread_count into v_earlier
    from messages m,
         lateral (select distinct on (y.how, y.raw, y.id) y.*
                  from (-- The deliveries whose stored hash may be outdated,
                        select * from dedup_rehashed_deliveries(m.scope, m.key, m.first, p_doc)
                        union all
                        -- and those with an equal hash, for which equal is true and unread is false.
                        select z.*, null, null, true, false
                        from dedup_delivered(
                            m.scope, m.key, m.first, decode(p_doc->>'sha256', 'hex'),
                            p_doc#>>'{document,mode}', decode(p_doc#>>'{document,canonical}', 'hex')) z) y
                  order by y.how, y.raw, y.id, y.payload nulls last) x
    -- This release and this record do not count, nor does a release that is queued behind this one.
    where x.id is distinct from (p_doc->>'id')::uuid and not (x.how = 'original' and x.raw = v_own)
      and (not x.queued or v_queued is null or (x.at, x.id) < (v_queued, (p_doc->>'id')::uuid))
      -- A change back and a rejected version were always delivered before, so only a later delivery counts.
      and (coalesce(v_event.reason, '') not in ('drift.reverted', 'drift.rejected')
           or (v_event.reason = 'drift.rejected' and (m.scope, m.key, m.first) <> (v_scope, v_row_key, v_first))
           or x.at > v_event.seen_at
           or (x.at = v_event.seen_at -- the events of one chunk have one time, so compare offsets
               and substring(x.raw from '/(\d{1,18})$')::bigint > (p_doc#>>'{raw,offset}')::bigint
               and x.how = 'correction'
               and split_part(x.raw, '/', 2) = p_doc#>>'{raw,partition}'))
      -- What only an observed channel has delivered does not count; see dedup_only_observed.
      and case when v_event.state = 'open' and p_doc#>'{document,observed}' is not null
               then not exists (select from dedup_versions(m.scope, m.key, m.first) v
                                where v.delivery = x.raw and p_doc#>'{document,observed}' ? v.flow)
               else true end
      and (x.unread or x.equal is not false)
      and not p_doc ? 'again'
    -- Prefer an equal one, then one that the caller can still compare, then one that nobody can.
    order by case when x.unread then 2 when x.equal then 1 else 3 end, x.queued, x.at desc
    limit 1;

    if v_earlier.unread then
        return v_held || jsonb_build_object('compare', jsonb_build_object(
            'sha256', encode(v_earlier.payload, 'hex'), 'raw', v_earlier.raw, 'original', v_earlier.how = 'original',
            'at', v_earlier.at, 'recordTime', v_earlier.record_time, 'last', v_earlier.unread_count = 1,
            'topic', coalesce(
                (select min(p.topic) from dedup_position p where p.topic_id::text = split_part(v_earlier.raw, '/', 1)),
                split_part(v_earlier.raw, '/', 1))));
    end if;
    if v_earlier.equal then
        -- Only the payloads have shown that it is equal, and another version had been delivered when the copy came.
        -- Its item stays open, because a person must say whether the sender has gone back.
        if v_earlier.payload is not null and v_earlier.payload <> (
            select v.payload from dedup_versions(v_scope, v_row_key, v_first) v
            where not v.rejected and not v.other_message and v.at between v_earlier.at and v_event.seen_at
            order by v.at desc, v."offset" desc limit 1)
        then
            return v_held || jsonb_build_object('how', v_earlier.how, 'deliveredAt', v_earlier.at, 'changeBack', true);
        end if;

        if p_step <> 'look' and not v_earlier.queued and v_event.state = 'open' then
            perform dedup_close_item(v_event.place, v_event.seen_at, v_earlier.raw);
        end if;
        return v_held || jsonb_build_object('how', v_earlier.how, 'deliveredAt', v_earlier.at);
    end if;

    -- 5. Would it undo a later version?
    select x.* into v_against from dedup_superseded(p_doc, v_row_key, v_event.seen_at, v_event.reason, v_queued) x;
    if found and not p_doc ?| '{again,asIs}' then -- an unopened file has no versions
        return v_held || jsonb_build_object('how', v_against.how, 'deliveredAt', v_against.at);
    end if;
    if v_earlier.how is not null then -- a delivery could not be compared
        return v_held || jsonb_build_object('how', 'unknown', 'deliveredAt', v_earlier.at);
    end if;

    -- 6. Nothing stands in its way. It is sent unless the item's state has changed since the request.
    if p_step = 'send' and coalesce(p_doc->>'expectState' = coalesce(v_event.state, 'none'), true) then
        v_held := v_held || jsonb_build_object(
            'registeredAt', coalesce(v_own_row, dedup_release_keys(p_doc, clock_timestamp())));
        if dedup_same_document(v_row_key, p_doc#>>'{document,keys,0}') and v_scope = p_doc#>>'{document,scope}' then
            perform dedup_add_invoice_name(v_scope, v_row_key, v_first, dedup_invoice_name(array_to_string(
                array(select jsonb_array_elements_text((p_doc#>'{document,keys}') - 0)), ' ')));
        end if;
        v_held := v_held || jsonb_build_object(
            'follows', dedup_last_corrections(v_scope, v_row_key, v_first, (p_doc->>'id')::uuid));
    end if;
    return v_held;
end
$$;
