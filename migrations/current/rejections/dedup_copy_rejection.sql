-- Repeats the audit event of a rejection for another row, unless that has it. Verdicts find a rejection by its row's
-- key, and the audit log is never changed. The copy is not counted, and opens no review item.
--
--   p_scope, p_key, p_first  the row: ledger scope, primary key, first_seen_at
--   p_facts                  see dedup_give_back
create or replace function dedup_copy_rejection(
    p_action bigint, p_scope text, p_key text, p_first timestamptz, p_facts jsonb
) returns void
language plpgsql volatile
as $$
begin
    insert into dedup_action (at, actor, kind, scope, key, place, reason, detail)
    select a.at, a.actor, a.kind, p_scope, p_key, a.place, a.reason,
           jsonb_build_object('outcome', 'done', 'moved', true, 'firstSeenAt', p_first, 'rejected', p_facts)
    from dedup_action a
    where a.id = p_action and not exists (
        select from dedup_rejections(p_scope, p_key, p_first) r where r.facts->>'delivery' = p_facts->>'delivery');
end
$$;
