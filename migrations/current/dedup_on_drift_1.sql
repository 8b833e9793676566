-- Applies on_drift: returns the verdicts with the reason codes that say what becomes of each
-- DRIFT. A line's reason is the code that its flow gives a new payload, or null for review.
-- Another document under a known key always goes to review.
--
--   correction      goes to clean. Its event is the only record of that, so it is always stored.
--   drift.repeated  an equal payload is a correction, has a review item or was released
--   drift.dropped   opens no review item
--
-- A redelivered record keeps its correction or item, whatever the setting is now:
--
--     R is a correction and its batch is aborted; a copy on another partition is held
--     on_drift changes; R is redelivered, and only R can still bring the payload to clean
create or replace function dedup_on_drift_1(p_gate smallint, p_lines dedup_line_1[], p_verdicts dedup_verdict_1[]) returns dedup_verdict_1[]
language plpgsql volatile
as $$
declare
    v        record;
    l        dedup_line_1;
    e        record;
    v_reason text;
    v_other  boolean[];
    -- The row and a hash: of this line, and of the chunk's earlier corrections and items.
    v_raw    bytea;
    v_hashes bytea[];
    v_passed bytea[] := '{}';
    v_items  bytea[] := '{}';
begin
    for v in select x.* from unnest(p_verdicts) with ordinality x where x.status = 'DRIFT' loop
        l := p_lines[v.line];
        if l.reason is not null and v_other is null then
            v_other := dedup_other_documents_1(p_lines, p_verdicts);
        end if;
        if v_other[v.line] then
            l.reason := null;
        end if;
        v_raw := int4send(v.head) || l.payload;
        v_hashes := array[v_raw, int4send(v.head) || l.canonical || convert_to(l.mode, 'UTF8')];
        select bool_or(x.own and x.reason = 'correction') as own_correction, bool_or(x.own and x.item) as own_item,
               bool_or(x.reason = 'correction') as passed, bool_or(x.item) as item, bool_or(x.item and x.payload = l.payload) as identical_item,
               array_agg(encode(x.payload, 'hex')) as payloads, array_agg(x.key) as keys
        into e
        from (select d.*, (d."offset", d.epoch, d.partition, d.topic) = (l."offset", l.epoch, l.partition, l.topic) as own,
                     d.state is not null and (d.gate = 1 or p_gate <> 1) as item -- as in dedup_review_once
              from dedup_equal_drifts_1(l.scope, coalesce(v.row_key, l.key), v.row_first, l.payload, l.mode, l.canonical) d) x;

        v_reason := case
            when e.own_correction then 'correction'
            when e.own_item then v.reason
            when e.passed or v_hashes && v_passed then 'drift.repeated'
            when l.reason is null and (e.identical_item or v_raw = any(v_items)) then v.reason -- dedup_review_once opens no item
            when e.item or v_hashes && v_items then 'drift.repeated'
            -- An API request has no record to send, and hashes of two modes do not show a change.
            when l.reason = 'correction' and (p_gate <> 1 or v.reason = 'hash.not_comparable') then v.reason
            else coalesce(l.reason, v.reason) end;
        if v_reason = 'correction' and e.own_correction is not true then
            -- A copy without an item can be released too, by its address.
            perform from unnest(e.payloads || encode(l.payload, 'hex')) p,
                         lateral (select r.state, r.doc from dedup_resend r where r.doc->>'sha256' = p offset 0) r
            where r.state <> 'failed' and r.doc->>'kind' = 'release' and r.doc->>'scope' = l.scope
              and (r.doc->>'firstSeenAt')::timestamptz = v.row_first and r.doc->>'key' = any(e.keys || l.key);
            v_reason := case when found then 'drift.repeated' else v_reason end;
        end if;

        if v_reason = 'correction' then
            v_passed := v_passed || v_hashes;
        elsif dedup_reviewed_1(v_reason) then
            v_items := v_items || v_hashes;
        end if;
        p_verdicts[v.ordinality].reason := v_reason;
    end loop;
    return p_verdicts;
end
$$;
