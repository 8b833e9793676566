-- Returns false if a message has no correction and no release, so that dedup_versions would list at most
-- the delivery that made its row. It is much cheaper than that function.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   p_release                does not count while it is queued
create or replace function dedup_may_have_versions(p_scope text, p_key text, p_first timestamptz, p_release uuid)
returns boolean
language plpgsql stable
as $$
begin
    return exists (
        select from dedup_sighting s -- by the index dedup_sighting_version
        where coalesce(s.row_key, s.key) || ' ' || s.scope = p_key || ' ' || p_scope
          and s.seen_at >= p_first - interval '1 hour'
          and (s.reason = 'correction' or s.delivered_as = 'observed' and s.status = 'DRIFT')
        offset 0)
    or exists (
        select from dedup_resend r -- by the index dedup_resend_message
        where (r.doc->>'scope') || ' ' || coalesce(r.doc->>'rowKey', r.doc->>'key')
              = (p_scope || ' ' || p_key) collate "default"
          and r.doc->>'kind' = 'release' and (r.id, r.state) is distinct from (p_release, 'queued')
        offset 0);
end
$$;
