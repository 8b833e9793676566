-- Returns the first_seen_at of the live rows that a released copy's own document has with another payload.
-- The planner inlines it.
--
--   p_documents  from dedup_document_names
create or replace function dedup_document_rows(r dedup_request, p_documents text[]) returns table (at timestamptz)
language sql stable
as $$
    select d.first_seen_at
    from unnest(p_documents) k,
         public.dedup_rows_since(
             case when r.document_kind is not null then r.document_scope else r.scope end, k, r.since) d
    where d.closed_at is null and d.expires_at > now()
      and (-- It is not the row that held the copy,
           (coalesce(d.alias_of, d.key) <> r.row_key and k is distinct from r.matched)
           -- or it has replaced that row after a withdrawal.
           or (d.first_seen_at > r.first_seen_at
               and exists (select from public.dedup_rejections(r.scope, r.row_key, r.first_seen_at))
               and exists (select from public.dedup_versions(d.scope, coalesce(d.alias_of, d.key), d.first_seen_at) v
                           where not v.rejected)))
      and d.payload_sha256 <> r.payload
      and not exists (select from public.dedup_rows_since(r.scope, k, r.since) o
                      where o.first_seen_at = r.first_seen_at and o.alias_of = r.row_key)
$$;
