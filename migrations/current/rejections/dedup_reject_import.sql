-- Rejects an imported version if the consumer has rejected its file under another row, and still wants it. Both rows
-- exist if release 0.8.0 has imported the file, or if dedup_import_delivered could not move its row. Nothing proves
-- that they were one delivery, so the resend needs a review.
--
--   p_scope, p_key, p_first  the document's row: ledger scope, primary key, first_seen_at
--   p_delivery, p_payload    the imported version, as in dedup_versions
create or replace function dedup_reject_import(
    p_scope text, p_key text, p_first timestamptz, p_delivery text, p_payload bytea
) returns void
language plpgsql volatile
as $$
declare
    rejection record;
    v_facts   jsonb;
begin
    select r.action, f.scope, f.key, f.first into rejection
    from (select d.* from dedup_decision d -- by the index dedup_decision_payload
          where d.kind = 'reject' and d.doc#>>'{rejected,sha256}' = encode(p_payload, 'hex') offset 0) d,
         lateral (select d.doc->>'scope', d.doc->>'key', (d.doc->>'firstSeenAt')::timestamptz) f (scope, key, first),
         dedup_rejections(f.scope, f.key, f.first) r
    where split_part(f.scope, ':', 1) = split_part(p_scope, ':', 1)
      and f.key <> p_key and not dedup_numbered(f.key) and d.item_state is distinct from 'repeated'
      and r.facts->>'delivery' = d.doc#>>'{rejected,delivery}'
      and (dedup_wanted(f.scope, f.key, f.first, r.payload, r.version, null)).wanted <> 'no'
    limit 1;
    if not found or exists (select from dedup_rejected(p_delivery, p_payload)) then
        return;
    end if;

    -- The file's rejection has the review item. A release asks its row too; see dedup_advance_resend.
    select g.facts - '{review,item,mode}'::text[] into v_facts
    from dedup_give_back(true, '', '', p_scope, p_key, p_first, p_delivery, '', false) g;
    v_facts := v_facts || jsonb_build_object('released', true, 'file', to_jsonb(rejection) - 'action');

    perform dedup_copy_rejection(rejection.action, p_scope, p_key, p_first, v_facts);
end
$$;
