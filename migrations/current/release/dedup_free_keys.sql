-- Returns one row, which says what dedup_release_keys has to register. The planner inlines it.
--
--   free        the copy's keys that have no row
--   other       one of them shows that the copy is another document
--   made        when an earlier call made the rows
--   given_back  its primary key has a row that dedup_replace_withdrawn may close
create or replace function dedup_free_keys(r dedup_request, p_at timestamptz)
returns table (free text[], other boolean, made timestamptz, given_back boolean)
language sql stable
as $$
    select array_agg(k.key order by k.n) filter (where x.taken is not true),
           bool_or(x.taken is not true and case
               -- Under the preset, the primary key names the document.
               when r.document_kind is not null or held.withdrawn then k.n = 1
               -- Otherwise an alias does, unless it names a transmission.
               when k.n > 1 then not public.dedup_envelope(k.key)
               -- A free primary key counts if only a transmission led the copy to its row.
               else public.dedup_envelope(r.matched) end),
           min(x.made),
           bool_or(k.n = 1 and x.given_back)
    from (-- Is the row that held the copy that of a withdrawn API document?
          select exists (
              select from public.dedup_rows_since(r.scope, coalesce(r.matched, r.key), r.since) d
              where d.first_seen_at = r.first_seen_at and d.closed_by = 'withdrawn'
                and (d.hash_mode <> 'raw' or d.document_kind is not null)) as withdrawn
          offset 0) held,
         unnest(r.keys) with ordinality k (key, n),
         lateral (
             select
                 -- A key is taken if it has a live row, or is a key of the record that held the copy,
                 bool_or((d.closed_at is null and d.expires_at > p_at)
                         or (not held.withdrawn and d.first_seen_at = r.first_seen_at))
                 -- or if the copy has met its document under another alias,
                 or (not held.withdrawn and k.key like 'document:%' and public.dedup_numbered(r.matched))
                 -- or with or without its issuer.
                 or (not held.withdrawn and k.key like 'document:%' and exists (
                     select from public.dedup_ledger o
                     where o.h = public.dedup_digest(r.document_scope, k.key) and o.first_seen_at = r.first_seen_at
                       and o.scope = r.document_scope and public.dedup_same_document(o.key, k.key)
                     offset 0)) as taken,
                 min(d.first_seen_at) filter (
                     where d.origin_client = 'release'
                       and d.origin_attempt = right(concat_ws('/', r.topic, r.partition, r."offset"), 200)
                       and d.closed_by is distinct from 'withdrawn' and d.payload_sha256 = r.payload) as made,
                 bool_or(d.closed_at is null and d.origin_attempt like '% (given back)') as given_back
             from public.dedup_rows_since(r.document_scope, k.key, r.since) d) x
$$;
