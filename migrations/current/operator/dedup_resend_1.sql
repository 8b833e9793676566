-- Looks at what a release or redrive would send: the state of its review item, and whether the payload
-- has gone to clean. A request calls it before it is queued, and the sender again before it sends.
--
--   p_doc   state.Resend. A caller that can read payloads adds 'compared' and 'revised' of state.Document,
--           and calls again for as long as the result names a delivery to compare.
--   p_step  'look' changes nothing. 'ask' also closes an item whose payload was delivered.
--           'send' also waits for registrations and dismissals, and registers another document's keys.
--
-- Returns state.Held.
create or replace function dedup_resend_1(p_doc jsonb, p_step text) returns jsonb
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_scope   constant text := p_doc->>'scope';
    v_own     constant text := concat_ws('/', p_doc#>>'{raw,topic}', p_doc#>>'{raw,partition}', p_doc#>>'{raw,offset}');
    v_first   constant timestamptz := p_doc->>'firstSeenAt';
    v_matched constant text := coalesce(p_doc->>'matched', p_doc->>'key');
    v_release constant boolean := p_doc->>'kind' = 'release';
    v_queued  constant timestamptz := (select r.queued_at from dedup_resend r where r.id = (p_doc->>'id')::uuid and r.state = 'queued');
    v_row_key text;
    v_held    jsonb;
    e         record;
    d         record;
    v_against record;
begin
    if p_step = 'send' and v_release then
        perform dedup_lock_scopes_1(dedup_gate_any_1(), array_agg(x.scope order by x.scope), null, array_agg(0))
        from (select distinct s collate "C" as scope from unnest(array[v_scope, p_doc#>>'{document,scope}']) s where s is not null) x;
    end if;
    if p_doc ? 'repeats' then
        return dedup_send_again_1(p_doc, p_step, v_queued);
    end if;

    if p_step = 'send' then
        perform from dedup_sighting s, dedup_event_sent_1(p_doc) x where s.ctid = x.place and s.seen_at = x.seen_at for share of s;
    end if;
    select x.* into e from dedup_event_sent_1(p_doc) x;
    v_held := jsonb_build_object('state', e.state, 'by', (
        select jsonb_build_object('actor', a.actor, 'reason', a.reason, 'at', a.at) from dedup_action a where a.id = e.action));
    if not v_release then
        return v_held;
    end if;

    v_row_key := coalesce(e.row_key, e.key, (
        select coalesce(l.alias_of, l.key) from dedup_ledger l
        where l.ctid = any(dedup_places_1(v_scope, v_matched, v_first, null)) and l.first_seen_at = v_first limit 1), v_matched);
    v_held := v_held || jsonb_build_object('rowKey', v_row_key);
    if e.reason = 'drift.rejected' then
        v_held := v_held || jsonb_build_object('caution', dedup_caution_1(p_doc, v_row_key));
    end if;
    -- An import has given the file's row a number since, so the copy is a resend of that document.
    if p_doc ? 'equalFile' and p_doc->>'key' like 'file:%' and dedup_numbered_1(v_row_key) then
        if not p_doc ? 'again' and dedup_nothing_stands_1(v_scope, v_row_key, v_first) is null then
            p_doc := p_doc - 'equalFile';
        end if;
    end if;
    if p_doc ? 'equalFile' then -- a message of its own, whatever else was delivered
        if p_step = 'look' then
            v_held := v_held || jsonb_build_object('caution', dedup_copy_caution_1(p_doc, e.place, e.seen_at));
        end if;
        if p_doc#>>'{document,kind}' is distinct from 'file.copy' then -- older releases give it no key
            return v_held;
        end if;

        v_held := v_held || jsonb_build_object('rowKey', p_doc#>'{document,keys,0}');
        if p_step = 'send' and coalesce(p_doc->>'expectState' = coalesce(e.state, 'none'), true) then
            v_held := v_held || jsonb_build_object('registeredAt', dedup_release_keys_1(p_doc, clock_timestamp()));
        end if;
        return v_held;
    end if;

    -- The copy's own message, and those that its keys have had since. A window that ended earlier does not
    -- count, because this message has replaced what was delivered in it. Nor does what a change back replaces.
    select x.* into d
    from (select v_scope as scope, v_row_key as key, v_first as first
          union -- see dedup_reject_import_1
          select r.facts#>>'{file,scope}', r.facts#>>'{file,key}', (r.facts#>>'{file,first}')::timestamptz
          from dedup_rejections_1(v_scope, v_row_key, v_first) r
          where r.facts ? 'file'
          union
          select l.scope, coalesce(l.alias_of, l.key), l.first_seen_at
          from (select v_scope, k from unnest(array[p_doc->>'key', v_row_key]) k
                union select p_doc#>>'{document,scope}', jsonb_array_elements_text(p_doc#>'{document,keys}')
                union select o->>'scope', o->>'key' from jsonb_array_elements(p_doc#>'{document,elsewhere}') o) k (scope, key),
               dedup_rows_since_1(k.scope, k.key, p_doc) l
          where l.first_seen_at >= v_first or least(l.closed_at, l.expires_at) > coalesce(e.seen_at, v_first)) m,
         lateral (select distinct on (y.how, y.raw, y.id) y.*
                  from (select z.*, v.* from dedup_rehashed_1(m.scope, m.key, m.first, p_doc) v,
                                             lateral (select * from dedup_delivered_1(m.scope, m.key, m.first, v.payload, null, null) offset 0) z
                        union all
                        select z.*, null, null, true, false from dedup_delivered_1(
                            m.scope, m.key, m.first, decode(p_doc->>'sha256', 'hex'), p_doc#>>'{document,mode}', decode(p_doc#>>'{document,canonical}', 'hex')) z) y
                  order by y.how, y.raw, y.id, y.payload nulls last) x
    where x.id is distinct from (p_doc->>'id')::uuid and not (x.how = 'original' and x.raw = v_own)
      and (not x.queued or v_queued is null or (x.at, x.id) < (v_queued, (p_doc->>'id')::uuid))
      and (coalesce(e.reason, '') not in ('drift.reverted', 'drift.rejected')
           or e.reason = 'drift.rejected' and (m.scope, m.key, m.first) <> (v_scope, v_row_key, v_first)
           or x.at > e.seen_at or x.at = e.seen_at -- the events of one chunk have one time
           and substring(x.raw from '/(\d{1,18})$')::bigint > (p_doc#>>'{raw,offset}')::bigint and x.how = 'correction'
           and split_part(x.raw, '/', 2) = p_doc#>>'{raw,partition}')
      and case when e.state = 'open' and p_doc#>'{document,observed}' is not null then not exists ( -- as in dedup_only_observed_1
              select from dedup_versions_1(m.scope, m.key, m.first) v
              where v.delivery = x.raw and p_doc#>'{document,observed}' ? v.flow) else true end
      and (x.unread or x.equal is not false) and not p_doc ? 'again'
    order by case when x.unread then 2 when x.equal then 1 else 3 end, x.queued, x.at desc limit 1;
    if d.unread then
        return v_held || jsonb_build_object('compare', jsonb_build_object(
            'sha256', encode(d.payload, 'hex'), 'raw', d.raw, 'original', d.how = 'original', 'at', d.at, 'recordTime', d.record_time,
            'topic', coalesce((select min(p.topic) from dedup_position p where p.topic_id::text = split_part(d.raw, '/', 1)), split_part(d.raw, '/', 1))));
    end if;
    if d.equal then
        if p_step <> 'look' and not d.queued and e.state = 'open' then
            perform dedup_close_item_1(e.place, e.seen_at, d.raw);
        end if;
        return v_held || jsonb_build_object('how', d.how, 'deliveredAt', d.at);
    end if;
    select x.* into v_against from dedup_superseded_1(p_doc, v_row_key, e.seen_at) x;
    if found and not p_doc ?| '{again,asIs}' then -- an unopened file has no versions
        return v_held || jsonb_build_object('how', v_against.how, 'deliveredAt', v_against.at);
    end if;
    if d.how is not null then
        return v_held || jsonb_build_object('how', 'unknown', 'deliveredAt', d.at);
    end if;
    if p_step = 'send' and coalesce(p_doc->>'expectState' = coalesce(e.state, 'none'), true) then
        v_held := v_held || jsonb_build_object('registeredAt', dedup_release_keys_1(p_doc, clock_timestamp()));
        v_held := v_held || jsonb_build_object('follows', dedup_last_corrections_1(v_scope, v_row_key, v_first));
    end if;
    return v_held;
end
$$;
