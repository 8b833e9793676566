-- Returns the rows under which a released copy's payload may have been delivered. The planner inlines it.
create or replace function dedup_messages_of(r dedup_request) returns table (scope text, key text, first timestamptz)
language sql stable
as $$
    -- The copy's own row,
    select r.scope, r.row_key, r.first_seen_at
    union
    -- that of the same file before an import (see dedup_reject_import),
    select f.scope, f.key, f.first
    from public.dedup_rejections(r.scope, r.row_key, r.first_seen_at) x,
         jsonb_to_record(x.facts->'file') f (scope text, key text, first timestamptz)
    where x.facts ? 'file'
    union
    -- and those that its keys have had since. A window that ended earlier does not count, because this message
    -- has replaced what was delivered in it.
    select l.scope, coalesce(l.alias_of, l.key), l.first_seen_at
    from (select r.scope, k from unnest(array[r.key, r.row_key]) k
          union
          select r.document_scope, k.key from unnest(r.keys) with ordinality k (key, n)
          where k.n = 1 or (k.key not like 'file:%' and k.key is distinct from r.shared) -- other messages have those
          union
          select o.scope, o.key from unnest(r.elsewhere) o) k (scope, key),
         public.dedup_rows_since(k.scope, k.key, r.since) l
    where l.first_seen_at >= r.first_seen_at or least(l.closed_at, l.expires_at) > coalesce(r.seen_at, r.first_seen_at)
$$;
