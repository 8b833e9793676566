-- Copies a rejection to the row that would hold its resend, if it was made under another key of the same file.
-- Otherwise the resend would be held although the consumer wants it. One file has two keys in two cases:
--
--   - An import has given its document a row or event beside the file's row; see dedup_reject_import.
--   - A restore has undone dedup_rekey_row. The row has the file's key again, and the rejection the document's.
create or replace function dedup_rejected_elsewhere(
    p_lines dedup_line[], p_stored dedup_row[], p_verdicts dedup_verdict[]
) returns void
language plpgsql volatile
as $$
declare
    v_asked bytea[]; -- per stored row: the last version that has met it. A partner's loop repeats one.
    verdict dedup_verdict;
    this    dedup_line;
    met     dedup_row;
    v_first text;    -- the delivery of the row's first copy
begin
    if not exists (select from dedup_decision d where d.kind = 'reject') then
        return;
    end if;

    foreach verdict in array p_verdicts loop
        continue when verdict.hit = 0 or not verdict.fresh or verdict.status not in ('SEEN', 'DRIFT');
        this := p_lines[verdict.line];
        continue when this.kind is null or v_asked[verdict.hit] = coalesce(this.canonical, this.payload);

        v_asked[verdict.hit] := coalesce(this.canonical, this.payload);
        met := p_stored[verdict.hit];
        continue when verdict.status = 'SEEN' and met.gate <> dedup_gate_import() and met.key not like 'file:%';
        v_first := dedup_delivery(met.topic, met.partition, met."offset", met.first_seen_at);

        -- The second case.
        if met.key like 'file:%' then
            perform dedup_copy_rejection(r.action, this.scope, met.key, met.first_seen_at, r.facts)
            from dedup_decision d, dedup_rejections(d.doc->>'scope', d.doc->>'key', met.first_seen_at) r
            where d.id = dedup_rejection_id(v_first, met.payload)
              and d.doc->>'key' <> met.key and r.facts->>'delivery' = v_first;
        end if;

        -- The first case, for an imported later version or first copy.
        if verdict.status = 'DRIFT' then
            perform dedup_reject_import(
                this.scope, met.key, met.first_seen_at, dedup_delivery(null, null, e."offset", e.seen_at), e.payload)
            from dedup_equal_drifts(this.scope, met.key, met.first_seen_at, this.payload, this.mode, this.canonical) e
            where e.gate = dedup_gate_import() and e.reason = 'correction';
        elsif met.gate = dedup_gate_import() and met."offset" is not null then -- an imported document
            perform dedup_reject_import(this.scope, met.key, met.first_seen_at, v_first, met.payload);
        end if;
    end loop;
end
$$;
