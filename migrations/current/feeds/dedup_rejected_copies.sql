-- Returns the keys of the delivered copies that a file may be sent again for, oldest first. Such a copy has the
-- file's contents and a row of its own. The consumer has rejected it, and nothing has come in its place.
create or replace function dedup_rejected_copies(p_at timestamptz, p_line dedup_line) returns setof text
language plpgsql volatile
as $$
begin
    return query
    select d.key::text
    from (select r.doc, r.doc->>'key' as key, (r.doc->>'firstSeenAt')::timestamptz as first
          from dedup_decision r
          where decode(r.doc#>>'{rejected,version}', 'hex') = p_line.canonical
            and r.doc->>'key' like 'file:%' and r.doc ? 'rejected'
            and r.doc->>'scope' = p_line.scope and coalesce(r.item_state, 'open') in ('open', 'dismissed')
          offset 0) r,
         lateral (select d.* from dedup_ledger d
                  where d.ctid = any(dedup_places(p_line.scope, r.key, r.first, null)) and d.first_seen_at = r.first
                  offset 0) d
    where d.document_kind = 'file.copy' and d.closed_at is null and d.expires_at > p_at
      and (d.sent_by <> p_line.sent_by) is not true
      and not exists (
          select from dedup_row_events(d.scope, d.key, d.first_seen_at) e
          where e.reason in ('correction', 'drift.rejected') and e.seen_at > (r.doc->>'at')::timestamptz)
    order by d.first_seen_at, d.origin_offset;
end
$$;
