-- Returns the last changed version of a document that went to clean, if any did. A version gets there in two ways:
-- the filter forwards it, or an operator releases it. This takes the last of each, and then the later of the two.
-- Deliveries are those of dedup_delivered. The planner inlines the function and its named queries.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   p_document               the document's alias. Another document under the row's key lacks it.
create or replace function dedup_last_delivery(p_scope text, p_key text, p_first timestamptz, p_document text)
returns table (at timestamptz, payload bytea, mode text, canonical bytea)
language sql stable
as $$
    with forwarded as (
        -- The key's corrections and observed changes, newest first. OFFSET 0 keeps the planner on their index.
        select s.* from public.dedup_sighting s
        where coalesce(s.row_key, s.key) || ' ' || s.scope = p_key || ' ' || p_scope
          and s.seen_at >= p_first - interval '1 hour'
          and (s.reason = 'correction' or (s.delivered_as = 'observed' and s.status = 'DRIFT'))
        order by s.seen_at desc, s.origin_offset desc
        offset 0
    ),
    last_forwarded as (
        select s.seen_at, s.payload_sha256, s.hash_mode::text, s.canonical_sha256, s.origin_offset,
               public.dedup_delivery(s.origin_topic, s.origin_partition, s.origin_offset, s.seen_at) as name
        from forwarded s
        where s.row_first_seen_at = p_first
          and (s.reason = 'correction'
               -- An observed change counts if it is no resend, and belongs to this document.
               or (s.reason is distinct from 'drift.repeated'
                   and (p_document = any(string_to_array(s.aliases, ' '))
                        or (s.document_kind is not null and public.dedup_same_document(p_document, s.key)))))
          and not exists (
              select from public.dedup_in_gap(s.origin_topic, s.origin_partition, s.origin_epoch, s.origin_offset))
          and not exists (
              select from public.dedup_rejected(
                  public.dedup_delivery(s.origin_topic, s.origin_partition, s.origin_offset, s.seen_at),
                  s.payload_sha256))
        limit 1
    ),
    released as not materialized (
        -- The document's releases that the consumer has not rejected.
        select r.* from public.dedup_releases(p_scope, p_key, p_first) r
        where p_document = any(r.keys) and not exists (select from public.dedup_rejected(r.id::text, r.payload))
    ),
    last_released as (
        -- A recovered event has the time of its recovery. A release is never dated before its own event.
        select greatest(r.at, (select e.seen_at from public.dedup_event_sent(q.doc) e)),
               r.payload, r.mode, r.canonical, (q.doc#>>'{raw,offset}')::bigint, null::text
        from (select r.* from released r order by r.at desc limit 1) r,
             lateral (select q.doc from public.dedup_resend q where q.id = r.id offset 0) q
    )
    select x.seen_at, x.payload_sha256, x.hash_mode, x.canonical_sha256
    from (select * from last_forwarded union all select * from last_released) x
    -- Whatever their times, a correction is not the last if a release says that it follows it.
    where x.name is null or not exists (
        select from released r, lateral (select q.doc from public.dedup_resend q where q.id = r.id offset 0) q
        where q.doc->'follows' ? x.name)
    order by x.seen_at desc, x.origin_offset desc
    limit 1
$$;
