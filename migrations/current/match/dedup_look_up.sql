-- Says which records the ledger already knows under the given keys, and writes nothing. After a change of key rules,
-- for example, the filter asks about the keys that a record would have had before. A resend then keeps its old key,
-- and is not NEW under the new one. See cold.Ledger.SamePayload.
--
-- It is a function because such a hub asks for every batch, and planning the query would cost more than running it.
--
-- The arrays have one element for each key that is asked about:
--
--   l_line              the record's number, which is returned if the key has a row with an equal payload
--   l_topic … l_offset  the record
--   l_time              its timestamp under window_clock: record, or null
--   l_own_key           it is a document under its own key
--   l_any_issuer, l_any_payload  as in ledger.Registration
--   l_observed          with its OtherMode, the channels in observe mode; otherwise empty
--   l_observes          the record's channel is one of them
create or replace function dedup_look_up(
    l_line integer[], l_h bigint[], l_scope text[], l_key text[], l_payload bytea[], l_mode text[],
    l_canonical bytea[], l_primary_key text[],
    l_topic uuid[], l_partition integer[], l_epoch integer[], l_offset bigint[], l_time timestamptz[],
    l_any_issuer boolean[], l_own_key boolean[], l_any_payload boolean[], l_observed text[], l_observes boolean[]
) returns setof integer
language plpgsql stable
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
set enable_hashjoin = off
set jit = off
as $$
declare
    -- Most keys are unknown, so first ask only which digests are stored within the longest window.
    v_found bigint[] := dedup_candidates(
        l_scope, l_key, l_h,
        (select min(dedup_window_start(t, now())) - make_interval(
                    hours => 1, secs => (select max(s.max_window) from dedup_scope s where s.scope = any(l_scope)))
         from unnest(l_time) t),
        'infinity');
begin
    return query
    select distinct x.line
    from unnest(l_line, l_h, l_scope, l_key, l_payload, l_mode, l_canonical,
                l_primary_key, l_topic, l_partition, l_epoch, l_offset, l_time, l_any_issuer, l_own_key,
                l_any_payload, l_observed, l_observes)
             x(line, h, scope, key, payload, mode, canonical,
               primary_key, topic, part, epoch, at_offset, record_time, any_issuer, own_key,
               any_payload, observed, observes)
    join dedup_scope s on s.scope = x.scope and (x.h in (select unnest(v_found))) is true,
    lateral (
        select from dedup_ledger d
        -- 1. The row has the key.
        where d.h = x.h and d.scope = x.scope
          and case when x.any_issuer
                   then dedup_same_document(d.key, x.key)
                        and (d.origin_gate, d.hash_mode) <> (dedup_gate_api(), 'raw')
                   else d.key = x.key end
          -- An import has given this file's row the key of its document, which the record has too.
          and not (d.key like 'file:%' and d.alias_of is not null)

          -- 2. Its hash can be compared. One text can be a key both with and without the preset.
          and ((d.document_kind is not null) = x.own_key
               or (x.own_key and (d.origin_gate = dedup_gate_import()
                                  or (d.hash_mode like 'body/3%' and d.alias_of like 'document:%/set:%')))
               or (x.any_payload and not x.any_issuer))
          -- Likewise before and after key version 5. All copies of a row must be hashed as it was.
          and not (d.hash_mode like 'body/4%' and left(x.mode, 6) in ('body/1', 'body/2', 'body/3'))
          and not (d.hash_mode like 'body/3%' and x.mode like 'body/4%' and x.any_issuer)

          -- 3. It is live at the record's time, or the record itself has made it under this primary key.
          and d.first_seen_at
              >= dedup_window_start(x.record_time, now()) - make_interval(secs => s.max_window) - interval '1 hour'
          and case when (d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset)
                        = (x.topic, x.part, x.epoch, x.at_offset)
                   then coalesce(d.alias_of, d.key) = x.primary_key
                   else d.closed_at is null
                        and case when x.record_time is null then d.expires_at
                                 else coalesce(d.window_end,
                                               dedup_window_end(d.record_time, d.first_seen_at, d.expires_at)) end
                            > dedup_window_start(x.record_time, now()) end

          -- 4. Its first copy or a later delivery has the payload.
          and (x.any_payload
               or ((d.payload_sha256 = x.payload or (d.hash_mode = x.mode and d.canonical_sha256 = x.canonical))
                   -- Another row of the document may have delivered what was rejected here.
                   and not (x.own_key and exists (select from dedup_rejections(d.scope, d.key, d.first_seen_at) r
                                                  where r.payload = d.payload_sha256)))
               or exists (select from dedup_delivered(
                   d.scope, coalesce(d.alias_of, d.key), d.first_seen_at, x.payload, x.mode, x.canonical)))

          -- 5. With OtherMode, it has come over a channel that is now in the record's own mode.
          and case
              when x.observed = '' then true
              -- An observed copy must not change what an enforced channel has delivered.
              when x.observes then
                  d.flow = any(string_to_array(x.observed, ' '))
                  or (d.drift_count = 0 and d.canonical_sha256 = x.canonical)
              else
                  d.flow <> all(string_to_array(x.observed, ' '))
                  or exists (select from dedup_row_events(d.scope, coalesce(d.alias_of, d.key), d.first_seen_at) e
                             where (e.event).flow <> all(string_to_array(x.observed, ' ')))
              end
        limit 1) live;
end
$$;
