-- Applies a rejection to the row that would hold its resend, if it was made under another key of the same file.
--
-- An imported document may have a row or event beside the row of its file, because release 0.8.0 has imported it,
-- or dedup_import_delivered_1 could not move that row. The import then counts as rejected too. Nothing proves that
-- both were one delivery, so the resend needs a review.
--
-- A restore can also undo that move, and leave a rejection under the document's key and the row under the file's.
create or replace function dedup_rejected_elsewhere_1(
    p_lines dedup_line_2[], p_stored dedup_row_1[], p_verdicts dedup_verdict_1[]
) returns void
language plpgsql volatile
as $$
declare
    met       record; -- a row, and a version of it that the chunk repeats
    imported  record;
    rejection record;
    v_facts   jsonb;
begin
    if not exists (select from dedup_decision d where d.kind = 'reject') then
        return;
    end if;

    for met in
        select distinct l.scope, r.key, r.first_seen_at as first, r.gate, r.topic, r.partition, r."offset", r.payload,
               v.status, l.mode, l.canonical
        from unnest(p_verdicts) v, lateral (select (p_lines[v.line]).*) l, lateral (select (p_stored[v.hit]).*) r
        where v.hit > 0 and v.fresh and v.status in ('SEEN', 'DRIFT') and l.kind is not null
          and (r.gate = dedup_gate_import_1() or v.status = 'DRIFT' or r.key like 'file:%')
    loop
        if met.key like 'file:%' then
            perform dedup_copy_rejection_1(r.action, met.scope, met.key, met.first, r.facts)
            from dedup_decision d, dedup_rejections_1(d.doc->>'scope', d.doc->>'key', met.first) r
            where d.id = dedup_rejection_id_1(
                      dedup_delivery_1(met.topic, met.partition, met."offset", met.first), met.payload)
              and d.doc->>'key' <> met.key and r.facts->>'delivery' = d.doc#>>'{rejected,delivery}';
        end if;

        for imported in
            select dedup_delivery_1(null, null, met."offset", met.first) as delivery, met.payload
            where met.status = 'SEEN' and met.gate = dedup_gate_import_1() and met."offset" is not null
            union all
            select dedup_delivery_1(null, null, e."offset", e.seen_at), e.payload
            from dedup_equal_drifts_2(met.scope, met.key, met.first, '', met.mode, met.canonical) e
            where met.status = 'DRIFT' and e.gate = dedup_gate_import_1() and e.reason = 'correction'
        loop
            select r.action, f.* into rejection
            from (select d.* from dedup_decision d
                  where d.kind = 'reject' and d.doc#>>'{rejected,sha256}' = encode(imported.payload, 'hex') offset 0) d,
                 lateral (select d.doc->>'scope' as scope, d.doc->>'key' as key,
                                 (d.doc->>'firstSeenAt')::timestamptz as first) f,
                 dedup_rejections_1(f.scope, f.key, f.first) r
            where split_part(f.scope, ':', 1) = split_part(met.scope, ':', 1)
              and f.key <> met.key and not dedup_numbered_1(f.key) and d.item_state is distinct from 'repeated'
              and r.facts->>'delivery' = d.doc#>>'{rejected,delivery}'
              and (dedup_wanted_1(f.scope, f.key, f.first, r.payload, r.version, null)).wanted <> 'no'
              and not exists (select from dedup_rejected_1(imported.delivery, imported.payload))
            limit 1;
            continue when not found;

            -- The file's rejection has the review item. See dedup_resend_1 for 'file'.
            v_facts := (dedup_give_back_1(true, '', '', met.scope, met.key, met.first, imported.delivery, '', false))
                .facts - '{review,item,mode}'::text[];
            perform dedup_copy_rejection_1(
                rejection.action, met.scope, met.key, met.first,
                v_facts || jsonb_build_object('released', true, 'file', to_jsonb(rejection) - 'action'));
        end loop;
    end loop;
end
$$;
