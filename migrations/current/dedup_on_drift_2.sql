-- Applies on_drift: returns the verdicts with the reason codes that say what becomes of each
-- DRIFT. A line's reason is the code that its flow gives a new payload, or null for review.
-- Another document under a known key always goes to review. So does a line with the reason
-- correction.revised if release 0.3.0 stored its row: the hashes may differ for a mere resend.
--
--   correction      goes to clean. Its event is the only record of that, so it is always stored.
--   drift.repeated  an equal payload was delivered or has a review item
--   drift.dropped   opens no review item
--   drift.reverted  goes back to an earlier version, and opens a review item
--
-- With p_reverts, a payload that was delivered is new again if another version followed it and it
-- comes in a new envelope. That also turns a SEEN into a DRIFT:
--
--     order 1 says 20 under the control number 7, then 10 under 8, then 20 under 9
--     the third matches only by its alias, and without it the consumer would keep 10
--
-- A redelivered record keeps its correction or item, whatever the setting is now:
--
--     R is a correction and its batch is aborted; a copy on another partition is held
--     on_drift changes; R is redelivered, and only R can still bring the payload to clean
create or replace function dedup_on_drift_2(
    p_gate smallint, p_lines dedup_line_1[], p_stored dedup_row_1[], p_verdicts dedup_verdict_1[], p_observed boolean[], p_reverts boolean
) returns dedup_verdict_1[]
language plpgsql volatile
as $$
declare
    v         record;
    l         dedup_line_1;
    e         record;
    v_key     text;
    v_reason  text;
    v_other   boolean[];
    v_known   boolean;
    v_modes   text[];      -- of the row's releases; null until they are needed
    v_since   timestamptz; -- the delivery that this line reverts
    v_last    integer[];   -- per head: the chunk's last line that goes to clean
    -- The row and a hash: of this line, and of the chunk's earlier deliveries and items.
    v_raw     bytea;
    v_hashes  bytea[];
    v_passed  bytea[] := '{}';
    v_items   bytea[] := '{}';
begin
    for v in
        select x.* from unnest(p_verdicts) with ordinality x
        where x.status = 'DRIFT' or p_reverts and x.status = 'SEEN' and x.matched is not null
          and (x.hit in (select r.ordinality from unnest(p_stored) with ordinality r where r.drift_count > 0)
               or x.head in (select d.head from unnest(p_verdicts) d where d.status = 'DRIFT'))
    loop
        l := p_lines[v.line];
        v_key := coalesce(v.row_key, l.key);
        v_raw := int4send(v.head) || l.payload;
        v_hashes := array[v_raw, int4send(v.head) || l.canonical || convert_to(l.mode, 'UTF8')];
        select bool_or(x.own) as own, bool_or(x.own and x.reason = 'correction') as own_correction,
               bool_or(x.own and x.item) as own_item, bool_or(x.own and x.reason = 'drift.reverted') as own_revert,
               bool_or(x.item and x.payload = l.payload) as identical_item, max(x.seen_at) filter (where x.item) as item_at,
               bool_or(x.key = l.key) as resent, count(*) > 0 as found
        into e
        from (select d.*, (d."offset", d.epoch, d.partition, d.topic) = (l."offset", l.epoch, l.partition, l.topic) as own,
                     d.state is not null and d.delivered_as is distinct from 'observed' and (d.gate = 1 or p_gate <> 1) as item -- as in dedup_review_once
              from dedup_equal_drifts_2(l.scope, v_key, v.row_first, l.payload, l.mode, l.canonical) d) x;
        v_known := v.status = 'SEEN' or v_hashes && v_passed;
        v_modes := null;
        if not v_known and not e.found then
            v_modes := array(select r.mode from dedup_releases_1(l.scope, v_key, v.row_first) r);
        end if;
        if not v_known and (e.found or cardinality(v_modes) > 0) then
            v_known := exists (select from dedup_delivered_1(l.scope, v_key, v.row_first, l.payload, l.mode, l.canonical) d
                               where d.raw <> concat_ws('/', l.topic, l.partition, l."offset"));
        end if;

        v_since := null;
        if v_known and p_reverts and v.fresh and v.matched <> l.key and not dedup_envelope_1(v.matched) and e.resent is not true then
            v_since := dedup_reverts_1(p_lines, v.line, v_key, v.row_first, v.matched, v_last[v.head]);
        end if;
        continue when v.status = 'SEEN' and v_since is null and e.own is not true;

        if l.reason is not null and v_other is null then
            v_other := dedup_other_documents_1(p_lines, p_verdicts);
        end if;
        if v_other[v.line] then
            l.reason := null;
        elsif l.reason = 'correction.revised' then
            l.reason := case when v.row_first > (select m.hashes_revised_at from dedup_meta m) then 'correction' end;
        end if;
        if l.reason = 'correction' and v_modes is null and not v_known then
            v_modes := array(select r.mode from dedup_releases_1(l.scope, v_key, v.row_first) r);
        end if;
        if l.reason = 'correction' and l.mode <> any(v_modes) then -- it may equal a released copy
            l.reason := null;
        end if;
        v_reason := case
            when e.own_correction then 'correction'
            when e.own_revert then 'drift.reverted'
            when e.own_item then v.reason
            when v_since is not null and (e.item_at > v_since or v_hashes && v_items) then 'drift.repeated'
            when v_since is not null then coalesce(l.reason, 'drift.reverted')
            when v_known then 'drift.repeated'
            when l.reason is null and (e.identical_item or v_raw = any(v_items)) then v.reason -- dedup_review_once opens no item
            when e.item_at is not null or v_hashes && v_items then 'drift.repeated'
            -- An API request has no record to send, and hashes of two modes do not show a change.
            when l.reason = 'correction' and (p_gate <> 1 or v.reason = 'hash.not_comparable') then v.reason
            else coalesce(l.reason, v.reason) end;

        if v_reason = 'correction' or p_observed[v.line] and v_reason is distinct from 'drift.repeated' then
            v_passed := v_passed || v_hashes;
            v_last[v.head] := v.line;
        elsif dedup_reviewed_1(v_reason) then
            v_items := v_items || v_hashes;
        end if;
        p_verdicts[v.ordinality].status := 'DRIFT';
        p_verdicts[v.ordinality].reason := v_reason;
    end loop;
    return p_verdicts;
end
$$;
