-- Returns the last changed version of a document that went to clean, if any did. Deliveries are those of
-- dedup_delivered_1. The planner inlines it.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   p_document               the document's alias. Another document under the row's key lacks it.
create or replace function dedup_last_delivery_1(p_scope text, p_key text, p_first timestamptz, p_document text)
returns table (at timestamptz, payload bytea, mode text, canonical bytea)
language sql stable
as $$
    select x.seen_at, x.payload_sha256, x.hash_mode, x.canonical_sha256 from (
    (select s.seen_at, s.payload_sha256, s.hash_mode::text, s.canonical_sha256, s.origin_offset,
            public.dedup_delivery_1(s.origin_topic, s.origin_partition, s.origin_offset, s.seen_at) as name
     from (select s.* from public.dedup_sighting s
           where coalesce(s.row_key, s.key) || ' ' || s.scope = p_key || ' ' || p_scope and s.seen_at >= p_first - interval '1 hour'
             and (s.reason = 'correction' or s.delivered_as = 'observed' and s.status = 'DRIFT')
           order by s.seen_at desc, s.origin_offset desc offset 0) s
     where s.row_first_seen_at = p_first
       and (s.reason = 'correction' or s.reason is distinct from 'drift.repeated' and (p_document = any(string_to_array(s.aliases, ' '))
            or s.document_kind is not null and public.dedup_same_document_1(p_document, s.key)))
       and not exists (select from public.dedup_in_gap_1(s.origin_topic, s.origin_partition, s.origin_epoch, s.origin_offset))
       and not exists (select from public.dedup_rejected_1(public.dedup_delivery_1(s.origin_topic, s.origin_partition, s.origin_offset, s.seen_at), s.payload_sha256))
     limit 1)
    union all
    -- Recovered events have the time of their recovery, and a release follows its own.
    select greatest(r.at, (select e.seen_at from public.dedup_event_sent_1(q.doc) e)),
           r.payload, r.mode, r.canonical, (q.doc#>>'{raw,offset}')::bigint, null
    from (select r.* from public.dedup_releases_1(p_scope, p_key, p_first) r
          where p_document = any(r.keys) and not exists (select from public.dedup_rejected_1(r.id::text, r.payload)) order by r.at desc limit 1) r,
         lateral (select q.doc from public.dedup_resend q where q.id = r.id offset 0) q
    ) x
    -- A release also follows the corrections that it names.
    where x.name is null or not exists (
        select from public.dedup_releases_1(p_scope, p_key, p_first) r,
                    lateral (select q.doc from public.dedup_resend q where q.id = r.id offset 0) q
        where q.doc->'follows' ? x.name and p_document = any(r.keys)
          and not exists (select from public.dedup_rejected_1(r.id::text, r.payload)))
    order by x.seen_at desc, x.origin_offset desc limit 1
$$;
