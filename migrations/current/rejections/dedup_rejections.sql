-- Lists the rejections of a message. They are in the audit log, so after a restore they need not wait for
-- its row. dedup_give_back describes the facts. The planner inlines it.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
create or replace function dedup_rejections(p_scope text, p_key text, p_first timestamptz)
returns table (action bigint, at timestamptz, payload bytea, version bytea, facts jsonb)
language sql stable
as $$
    select a.id, a.at,
           decode(a.detail#>>'{rejected,sha256}', 'hex'),
           decode(a.detail#>>'{rejected,version}', 'hex'),
           a.detail->'rejected'
    from (select a.* from public.dedup_action a
          where a.scope = p_scope collate "C" and a.key = p_key collate "C" and a.kind = 'reject'
          offset 0) a
    where a.detail ? 'rejected' and (a.detail->>'firstSeenAt')::timestamptz = p_first
$$;
