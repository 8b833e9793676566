-- Finds the row of each key, and returns what ledger.Entry.FirstID needs. nth counts from 1.
--
-- The last column is null unless a release made the row. Such a row is stored like an import (origin_gate 3),
-- with the released record's raw address as its attempt. That address leads to the release, and so to the
-- dedup-id that the consumer knows: that of the version which it followed, or else its own. Among several
-- releases of one record, it prefers one that inserted rows, then one without --again, then the oldest.
--
-- The three branches of the lateral query find:
--
--  1. With a time: the key's row that was first seen then.
--  2. Without a time: the key's live row. The index of windows (h + 0) has only the rows on the records' clock.
--     The slower hash index is read only if the scope may have others, which dedup_untimed says.
--  3. With a time, for a document's alias: the row that has that alias with or without the issuer.
create or replace function dedup_first_versions(p_scopes text[], p_keys text[], p_firsts timestamptz[]) returns table (
    nth integer, scope text, key text, first_seen_at timestamptz,
    gate smallint, topic uuid, partition integer, epoch integer, "offset" bigint, fact_id uuid
)
language plpgsql stable
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
begin
    return query
    select x.nth::integer, d.scope::text, coalesce(d.alias_of, d.key)::text, d.first_seen_at,
           d.origin_gate, d.origin_topic,
           coalesce(d.origin_partition, 0), coalesce(d.origin_epoch, 0), coalesce(d.origin_offset, 0),
           (select coalesce((r.doc->>'versionOf')::uuid, r.id)
            from (select r.* from dedup_resend r
                  where d.origin_gate = dedup_gate_import() and r.doc->>'sha256' = encode(d.payload_sha256, 'hex')
                  offset 0) r
            where r.doc->>'kind' = 'release' and r.state <> 'failed'
              and d.origin_attempt = right(
                  concat_ws('/', r.doc#>>'{raw,topic}', r.doc#>>'{raw,partition}', r.doc#>>'{raw,offset}'), 200)
            order by r.doc ? 'registeredAt' desc, r.doc ? 'again', r.queued_at
            limit 1)
    from unnest(p_scopes, p_keys, p_firsts) with ordinality x (scope, key, first, nth),
         lateral (
             select d.* from dedup_ledger d
             where x.first is not null and d.ctid = any(dedup_places(x.scope, x.key, x.first, null))
               and d.first_seen_at = x.first
             union all
             select d.*
             from (select d.* from dedup_ledger d where d.h + 0 = dedup_digest(x.scope, x.key) and d.window_end > now()
                   union all
                   select d.* from dedup_ledger d
                   where d.h = dedup_digest(x.scope, x.key) and dedup_untimed(x.scope, now())
                   offset 0) d
             where x.first is null and d.scope = x.scope and d.key = x.key
               and d.closed_at is null and d.expires_at > now()
             union all
             select d.* from dedup_ledger d
             where x.key like 'document:%' and d.h = dedup_digest(x.scope, x.key) and d.first_seen_at = x.first
               and d.scope = x.scope and dedup_same_document(d.key, x.key)
             limit 1) d;
end
$$;
