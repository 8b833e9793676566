-- +goose Up

-- plan: nothing
-- +goose StatementBegin
-- Marks, by line, the DRIFT records that are another document than their original. A duplicate
-- registers no key, so as a correction such a record would be NEW again in its next envelope,
-- and as a dropped one it would be lost. There are two cases:
--
--     invoice 1 has the control number 7; invoice 2 reuses it, and has an alias that 1 lacks
--     invoice 1 has the alias as4:a; invoice 2 is matched only by that alias
--
-- A new alias of an envelope shows nothing, because every correction has one.
create or replace function dedup_other_documents_1(p_lines dedup_line_1[], p_verdicts dedup_verdict_1[]) returns boolean[]
language plpgsql volatile
as $$
declare
    c_envelopes constant text[] := '{as2,as4,edifact,oftp2,sbdh,x12}';
    v_other     boolean[] := array_fill(false, array[cardinality(p_lines)]);
    v_aliases   integer[] := array_fill(0, array[cardinality(p_lines)]); -- per line: its first alias
    v           dedup_verdict_1;
    a           dedup_line_1;
    v_known     boolean;
    i           integer;
    k           integer;
begin
    for n in reverse cardinality(p_lines) .. 1 loop
        exit when p_lines[n].alias_of is null;
        v_aliases[p_lines[n].line] := n;
    end loop;
    foreach v in array p_verdicts loop
        continue when v.status <> 'DRIFT' or p_lines[v.line].reason is null;
        v_other[v.line] := v.row_key is not null and coalesce(split_part(v.matched, ':', 1) = any(c_envelopes), false);
        i := v_aliases[v.line];
        while p_lines[i].line = v.line and not v_other[v.line] loop
            a := p_lines[i];
            i := i + 1;
            continue when a.key = v.matched or split_part(a.key, ':', 1) = any(c_envelopes);
            if v.hit > 0 then
                v_known := exists (select from dedup_ledger d
                                   where d.h = a.h and d.first_seen_at = v.row_first and d.key = a.key and d.scope = a.scope
                                     and coalesce(d.alias_of, d.key) = coalesce(v.row_key, a.alias_of));
            else -- the original is in this chunk
                v_known := p_lines[v.head].head = a.head;
                k := v_aliases[v.head];
                while p_lines[k].line = v.head loop
                    v_known := v_known or p_lines[k].head = a.head;
                    k := k + 1;
                end loop;
            end if;
            v_other[v.line] := not v_known;
        end loop;
    end loop;
    return v_other;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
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
-- +goose StatementEnd
