-- Copies a rejection to the row that would hold its resend, if it was made under another key of the same file.
-- Otherwise the resend would be held although the consumer wants it. One file has two keys in two cases:
--
--   - An import has given its document a row or event beside the file's row; see dedup_reject_import_1.
--   - A restore has undone dedup_rekey_row_1. The row has the file's key again, and the rejection the document's.
create or replace function dedup_rejected_elsewhere_1(
    p_lines dedup_line_2[], p_stored dedup_row_1[], p_verdicts dedup_verdict_1[]
) returns void
language plpgsql volatile
as $$
declare
    v_asked bytea[]; -- per stored row: the last version that has met it. A partner's loop repeats one.
    verdict dedup_verdict_1;
    this    dedup_line_2;
    met     dedup_row_1;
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
        continue when verdict.status = 'SEEN' and met.gate <> dedup_gate_import_1() and met.key not like 'file:%';
        v_first := dedup_delivery_1(met.topic, met.partition, met."offset", met.first_seen_at);

        -- The second case.
        if met.key like 'file:%' then
            perform dedup_copy_rejection_1(r.action, this.scope, met.key, met.first_seen_at, r.facts)
            from dedup_decision d, dedup_rejections_1(d.doc->>'scope', d.doc->>'key', met.first_seen_at) r
            where d.id = dedup_rejection_id_1(v_first, met.payload)
              and d.doc->>'key' <> met.key and r.facts->>'delivery' = v_first;
        end if;

        -- The first case, for an imported later version or first copy.
        if verdict.status = 'DRIFT' then
            perform dedup_reject_import_1(
                this.scope, met.key, met.first_seen_at, dedup_delivery_1(null, null, e."offset", e.seen_at), e.payload)
            from dedup_equal_drifts_2(this.scope, met.key, met.first_seen_at, this.payload, this.mode, this.canonical) e
            where e.gate = dedup_gate_import_1() and e.reason = 'correction';
        elsif met.gate = dedup_gate_import_1() and met."offset" is not null then -- an imported document
            perform dedup_reject_import_1(this.scope, met.key, met.first_seen_at, v_first, met.payload);
        end if;
    end loop;
end
$$;
