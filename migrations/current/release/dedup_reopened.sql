-- Returns when a released copy's key was reopened, unless a copy of its document has made a new row since.
-- The planner inlines it.
--
--   p_documents  from dedup_document_names
create or replace function dedup_reopened(r dedup_request, p_documents text[]) returns table (at timestamptz)
language sql stable
as $$
    select max(d.closed_at) from public.dedup_rows_since(r.scope, r.row_key, r.since) d
    where d.first_seen_at >= r.first_seen_at
    having case when bool_and(d.closed_by is not distinct from 'reopened' and d.expires_at > now()) then not exists (
        select from unnest(p_documents) k, public.dedup_rows_since(r.scope, k, r.since) o
        where o.first_seen_at > r.first_seen_at) end
$$;
