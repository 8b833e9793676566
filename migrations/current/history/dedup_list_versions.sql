-- The query of dedup_versions, which explains it. The planner inlines it, so a statement for a page of messages opens
-- each month only once.
create or replace function dedup_list_versions(p_scope text, p_key text, p_first timestamptz) returns table (
    delivery text, how text, at timestamptz, payload bytea, version bytea, kind text, flow text,
    gate smallint, topic uuid, partition integer, epoch integer, "offset" bigint,
    keys text[], record_time timestamptz, envelope text, source_name text,
    release jsonb, queued boolean, other_message boolean, rejected boolean, rejection jsonb
)
language sql stable
as $$
    with original as (
        select d.* from public.dedup_ledger d
        where d.ctid = any(public.dedup_places(p_scope, p_key, p_first, null)) and d.first_seen_at = p_first
    ), release_ids as (
        -- The releases of copies that this row held.
        select q.id from public.dedup_releases(p_scope, p_key, p_first) q
        union all
        -- The release that has made this row, if it is an equal file's and is still queued.
        select q.id
        from original d,
             lateral (select q.id, q.doc from public.dedup_resend q
                      where d.origin_client = 'release' and d.document_kind = 'file.copy' and q.state = 'queued'
                      offset 0) q
        where (q.doc->>'kind', q.doc->>'scope', q.doc->>'rowKey') = ('release', p_scope, p_key)
        union all
        -- Any other release that has made this row. It names the row that held its copy, so find it by its address.
        select q.id
        from original d,
             lateral (select q.id, q.state, q.doc from public.dedup_resend q
                      where d.origin_client = 'release' and d.document_kind is distinct from 'file.copy'
                        and q.doc->>'sha256' = encode(d.payload_sha256, 'hex')
                      offset 0) q
        where q.doc->>'kind' = 'release' and q.state <> 'failed'
          and d.origin_attempt = right(
              concat_ws('/', q.doc#>>'{raw,topic}', q.doc#>>'{raw,partition}', q.doc#>>'{raw,offset}'), 200)
    ), sent as (
        -- The first copy.
        select public.dedup_delivery(d.origin_topic, d.origin_partition, d.origin_offset, p_first) as name,
               'original', p_first, d.payload_sha256, coalesce(d.canonical_sha256, d.payload_sha256),
               d.document_kind::text, d.flow::text,
               d.origin_gate, d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset,
               array[d.key::text], d.record_time, d.envelope::text, d.source_name::text,
               null::jsonb, false, false
        from original d
        where (d.origin_gate, d.origin_client) is distinct from (public.dedup_gate_import(), 'release')
          and d.closed_by is distinct from 'output.rejected'

        union all
        -- Corrections, and changes that observe mode let through.
        select public.dedup_delivery(s.origin_topic, s.origin_partition, s.origin_offset, s.seen_at),
               case when s.reason = 'correction' then 'correction' else 'observed' end,
               s.seen_at, s.payload_sha256, coalesce(s.canonical_sha256, s.payload_sha256),
               s.document_kind, s.flow,
               s.origin_gate, s.origin_topic, s.origin_partition, s.origin_epoch, s.origin_offset,
               s.key::text || string_to_array(s.aliases, ' '), s.record_time, s.envelope, s.source_name,
               null, false,
               (s.reason in ('drift.other_document', 'drift.equal_file', 'drift.other_year', 'drift.other_recipient'))
                   is true
        from (select s.* from public.dedup_sighting s -- by the index dedup_sighting_version
              where coalesce(s.row_key, s.key) || ' ' || s.scope = p_key || ' ' || p_scope
                and s.seen_at >= p_first - interval '1 hour'
                and (s.reason = 'correction' or s.delivered_as = 'observed' and s.status = 'DRIFT')
              offset 0) s
        where s.row_first_seen_at = p_first and s.reason is distinct from 'drift.repeated'

        union all
        -- Releases.
        select r.id::text, 'release',
               case when r.state = 'sent' then (r.doc->>'sentAt')::timestamptz else r.queued_at end,
               decode(r.doc->>'sha256', 'hex'),
               decode(coalesce(r.doc#>>'{document,canonical}', r.doc->>'sha256'), 'hex'),
               r.doc#>>'{document,kind}',
               coalesce(split_part(r.doc->>'account', ':', 2), r.doc#>>'{document,flow}', split_part(p_scope, ':', 2)),
               public.dedup_gate_kafka(), (r.doc->>'rawTopicId')::uuid, (r.doc#>>'{raw,partition}')::integer,
               null, (r.doc#>>'{raw,offset}')::bigint,
               (r.doc->>'key') || array(select jsonb_array_elements_text(r.doc#>'{document,keys}')),
               null, r.doc#>>'{document,envelope}', null,
               r.doc, r.state = 'queued',
               -- other_message: it is no version, but an equal file or a document that got another row.
               not r.doc ? 'versionOf' and r.doc#>>'{document,kind}' is distinct from 'file.copy'
                   and (r.doc ? 'equalFile' or (r.doc->>'registeredAt')::timestamptz <> p_first) is true
        from public.dedup_resend r
        where r.id = any(array(table release_ids))
    )
    select x.*, given_back.id is not null, given_back.doc
    from sent x
    left join lateral (select d.id, d.doc from public.dedup_decision d
                       where d.id = public.dedup_rejection_id(x.name, x.payload_sha256) offset 0) given_back on true
    where not exists (
        select from public.dedup_in_gap(x.origin_topic, x.origin_partition, x.origin_epoch, x.origin_offset))
$$;
