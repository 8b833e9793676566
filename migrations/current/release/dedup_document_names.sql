-- Returns the keys by which a released copy's versions are known. The planner inlines it.
--
--   documents  those of the copy's keys that name its document, and not a transmission
--   names      those and the numbers by which it was held, because under replaced key rules the document has another
--              alias, and an XML invoice needs none. A message without a document has versions under its ID, unless
--              that names a transmission or a file.
create or replace function dedup_document_names(r dedup_request) returns table (documents text[], names text[])
language sql immutable
as $$
    select k.documents, case
        when cardinality(k.documents || k.numbers) > 0 or public.dedup_envelope(r.key) or r.key like 'file:%'
        then k.documents || k.numbers
        else array[r.key] end
    from (select array(select k.key from unnest(r.keys) with ordinality k (key, n)
                       where case when r.document_kind is not null then k.n = 1 -- the document is its primary key
                                  else k.n > 1 and not public.dedup_envelope(k.key) end) as documents,
                 array(select k from unnest(array[r.matched, r.key]) k where public.dedup_numbered(k)) as numbers
          offset 0) k
$$;
