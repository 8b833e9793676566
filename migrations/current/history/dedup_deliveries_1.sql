-- Lists all deliveries of a message, the rejected ones too. They are ordered by (at, "offset"). A row that
-- a release has made stands for that release.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   delivery                 see dedup_rejection_id_1
--   version                  a hash that equal payloads share
--   topic … "offset"         the raw record; a release has no epoch
create or replace function dedup_deliveries_1(p_scope text, p_key text, p_first timestamptz) returns table (
    delivery text, released boolean, at timestamptz, payload bytea, version bytea, flow text,
    topic uuid, partition integer, epoch integer, "offset" bigint, rejected boolean
)
language plpgsql stable rows 3
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
begin
    return query
    with original as (select d.* from dedup_ledger d where d.ctid = any(dedup_places_1(p_scope, p_key, p_first, null)) and d.first_seen_at = p_first)
    select x.*, exists (select from dedup_rejected_1(x.delivery, x.payload))
    from (select dedup_delivery_1(d.origin_topic, d.origin_partition, d.origin_offset, p_first), false, p_first, d.payload_sha256,
                 coalesce(d.canonical_sha256, d.payload_sha256), d.flow::text, d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset
          from original d
          where (d.origin_gate, d.origin_client) is distinct from (public.dedup_gate_import_1(), 'release')
            and d.closed_by is distinct from 'output.rejected'
          union all
          select dedup_delivery_1(s.origin_topic, s.origin_partition, s.origin_offset, s.seen_at), false, s.seen_at, s.payload_sha256,
                 coalesce(s.canonical_sha256, s.payload_sha256), s.flow::text, s.origin_topic, s.origin_partition, s.origin_epoch, s.origin_offset
          from (select s.* from dedup_sighting s -- as in dedup_last_delivery_1
                where coalesce(s.row_key, s.key) || ' ' || s.scope = p_key || ' ' || p_scope and s.seen_at >= p_first - interval '1 hour'
                  and (s.reason = 'correction' or s.delivered_as = 'observed' and s.status = 'DRIFT') offset 0) s
          where s.row_first_seen_at = p_first and s.reason is distinct from 'drift.repeated'
          union all
          select r.id::text, true, case when r.state = 'sent' then (r.doc->>'sentAt')::timestamptz else r.queued_at end, decode(r.doc->>'sha256', 'hex'),
                 decode(coalesce(r.doc#>>'{document,canonical}', r.doc->>'sha256'), 'hex'), split_part(coalesce(r.doc->>'account', p_scope), ':', 2),
                 (r.doc->>'rawTopicId')::uuid, (r.doc#>>'{raw,partition}')::integer, null, (r.doc#>>'{raw,offset}')::bigint
          from dedup_resend r
          where r.id = any(array(select q.id from dedup_releases_1(p_scope, p_key, p_first) q) || array(
              select q.id from original d, dedup_resend q
              where d.origin_client = 'release' and q.doc->>'kind' = 'release' and q.doc->>'sha256' = encode(d.payload_sha256, 'hex') and q.state <> 'failed'
                and right(concat_ws('/', q.doc#>>'{raw,topic}', q.doc#>>'{raw,partition}', q.doc#>>'{raw,offset}'), 200) = d.origin_attempt))
         ) x (delivery, released, at, payload, version, flow, topic, partition, epoch, "offset")
    where not exists (select from dedup_in_gap_1(x.topic, x.partition, x.epoch, x."offset"));
end
$$;
