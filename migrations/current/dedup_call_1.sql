-- Registers a batch of API requests. It wraps dedup_register_3, which documents the
-- shared parameters, results and errors. A request's origin is (client, attempt).
--
--   l_named   the client chose the attempt ID, so it may retry with it
--   l_offset  order within the batch; not part of the origin
--
-- A retried attempt gets its original answer and is not counted again, even if its
-- row has expired or a Kafka record took it over. Otherwise a client whose NEW was
-- lost could get SEEN from a later row, and nobody would process its message.
-- Withdrawn, reopened and undeliverable rows give no such answer. Answers are kept
-- for 14 days, those of live rows until they expire, and those of duplicates as long
-- as their event (p_keep).
--
-- If any line is such a retry, only those are answered and nothing is written. The
-- caller sends the other lines again.
--   known_line     the retried lines, and for each:
--   known_status     1 NEW, 2 SEEN, 3 DRIFT
--   known_reason     reason code
--   known_repeat     its ordinal among the row's duplicates
--   known_matched    the matching key
--   other known_*    the row: key, times, counters, origin and hashes
create or replace function dedup_call_1(
    p_gate smallint, p_keep integer, p_scopes text[], p_entry text[], p_accounts text[],
    a_topic uuid[], a_partition integer[], a_claim uuid[], a_seq bigint[],
    a_d_epoch integer[], a_d_offset bigint[], a_new_epoch integer[], a_new_offset bigint[],
    a_w_epoch integer[], a_w_offset bigint[], a_outputs text[],
    a_min_epoch integer[], a_min_offset bigint[],
    l_record integer[], l_advance integer[], l_epoch integer[], l_offset bigint[],
    l_account integer[], l_bytes bigint[], l_reason text[],
    l_scope integer[], l_h bigint[], l_key text[], l_window integer[], l_head integer[],
    l_payload bytea[], l_canonical bytea[], l_mode text[], l_source text[],
    l_client text[], l_attempt text[], l_takeover text[],
    k_line integer[], k_h bigint[], k_key text[], k_name integer[],
    l_named boolean[],
    out at timestamptz, out seqs bigint[],
    out refused_scopes integer[], out refused_lines integer[],
    out repeat_line integer[], out repeat_head integer[], out repeat_hit integer[], out repeat_counted boolean[], out orphans integer[],
    out hit_first timestamptz[], out hit_expires timestamptz[], out hit_retry bigint[], out hit_drift bigint[],
    out hit_gate smallint[], out hit_topic uuid[], out hit_partition integer[], out hit_epoch integer[],
    out hit_offset bigint[], out hit_client text[], out hit_attempt text[],
    out hit_payload bytea[], out hit_canonical bytea[], out hit_mode text[],
    out hit_key text[], out repeat_matched text[],
    out known_line integer[], out known_status smallint[], out known_reason text[], out known_repeat bigint[], out known_matched text[],
    out known_key text[], out known_first timestamptz[], out known_expires timestamptz[], out known_retry bigint[], out known_drift bigint[],
    out known_gate smallint[], out known_topic uuid[], out known_partition integer[], out known_epoch integer[], out known_offset bigint[],
    out known_client text[], out known_attempt text[], out known_payload bytea[], out known_canonical bytea[], out known_mode text[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
as $$
declare
    c_kept   constant interval := interval '14 days';
    v_locked integer;
    v_window integer;
    v_own    timestamptz;
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_call_1 works under read committed only, not %', current_setting('transaction_isolation')
            using errcode = 'DL001';
    end if;
    if true = any(l_named) then
        -- Insert missing scopes before locking, in sorted order, to avoid deadlocks.
        insert into dedup_scope (scope) select s from unnest(p_scopes) s order by s collate "C" on conflict do nothing;
        select count(*), max(x.max_window) into v_locked, v_window
        from (select s.max_window from dedup_scope s where s.scope = any(p_scopes) order by s.scope
              for no key update /* the scope lock */) x;
        if v_locked < cardinality(p_scopes) then
            raise exception 'a scope vanished before it was locked' using errcode = 'serialization_failure';
        end if;
        at := clock_timestamp();
        v_own := at - greatest(make_interval(secs => v_window), c_kept) - interval '1 hour';

        select array_agg(k.i), array_agg(k.status), array_agg(k.reason), array_agg(k.repeat), array_agg(k.matched),
               array_agg(k.key), array_agg(k.first_seen_at), array_agg(k.expires_at), array_agg(k.retry_count), array_agg(k.drift_count),
               array_agg(k.origin_gate), array_agg(k.origin_topic), array_agg(k.origin_partition), array_agg(k.origin_epoch), array_agg(k.origin_offset),
               array_agg(k.origin_client), array_agg(k.origin_attempt), array_agg(k.payload_sha256), array_agg(k.canonical_sha256), array_agg(k.hash_mode)
        into known_line, known_status, known_reason, known_repeat, known_matched,
             known_key, known_first, known_expires, known_retry, known_drift,
             known_gate, known_topic, known_partition, known_epoch, known_offset,
             known_client, known_attempt, known_payload, known_canonical, known_mode
        from (
            select distinct on (a.i) a.*
            from (
                select x.i, 1::smallint as status, null::text as reason, 0::bigint as repeat, null::text as matched, own.*
                from (select generate_subscripts(l_h, 1) i, unnest(l_h) h, unnest(l_key) key, unnest(l_scope) scope,
                             unnest(l_client) client, unnest(l_attempt) attempt, unnest(l_named) named) x,
                     lateral (select d.key, d.first_seen_at, d.expires_at, d.retry_count, d.drift_count,
                                     d.origin_gate, d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset,
                                     d.origin_client, d.origin_attempt, d.payload_sha256, d.canonical_sha256, d.hash_mode
                              from dedup_ledger d
                              where d.h = x.h and d.first_seen_at >= v_own and d.key = x.key and d.scope = p_scopes[x.scope]
                                and d.origin_gate = 2 and d.origin_client = x.client and d.origin_attempt = x.attempt
                                and (d.closed_at is null or d.closed_by in ('taken_over', 'learned'))
                              order by d.first_seen_at desc limit 1) own
                where x.named
                union all
                select x.i, case s.status when 'SEEN' then 2 else 3 end::smallint, s.reason, n.repeat, s.matched, compared.*
                from (select generate_subscripts(l_h, 1) i, unnest(l_key) key, unnest(l_scope) scope,
                             unnest(l_client) client, unnest(l_attempt) attempt, unnest(l_named) named) x,
                     lateral (select d.seen_at, d.status, d.reason, d.matched, d.origin_offset, d.row_first_seen_at, coalesce(d.row_key, d.key) as row_key
                              from dedup_sighting d
                              where d.scope = p_scopes[x.scope] and d.key = x.key and d.seen_at >= at - c_kept and d.status in ('SEEN', 'DRIFT')
                                and d.origin_gate = 2 and d.origin_client = x.client and d.origin_attempt = x.attempt
                              order by d.seen_at desc limit 1) s,
                     lateral (select d.key, d.first_seen_at, d.expires_at, d.retry_count, d.drift_count,
                                     d.origin_gate, d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset,
                                     d.origin_client, d.origin_attempt, d.payload_sha256, d.canonical_sha256, d.hash_mode
                              from dedup_ledger d
                              where d.h = dedup_digest_1(p_scopes[x.scope], s.row_key) and d.key = s.row_key and d.scope = p_scopes[x.scope]
                                and d.first_seen_at = s.row_first_seen_at
                                and (d.closed_at is null or d.closed_by in ('taken_over', 'learned'))
                              limit 1) compared,
                     lateral (select count(*) as repeat
                              from (select r.seen_at, r.origin_offset, r.status from dedup_sighting r
                                    where r.scope = p_scopes[x.scope] and r.key = s.row_key and r.row_key is null
                                      and r.row_first_seen_at = s.row_first_seen_at and r.seen_at >= s.row_first_seen_at - interval '1 hour'
                                    union all
                                    select r.seen_at, r.origin_offset, r.status from dedup_sighting r -- known by an alias
                                    where r.scope = p_scopes[x.scope] and r.row_key = s.row_key
                                      and r.row_first_seen_at = s.row_first_seen_at and r.seen_at >= s.row_first_seen_at - interval '1 hour') r
                              where r.status in ('SEEN', 'DRIFT')
                                and (r.seen_at < s.seen_at or r.seen_at = s.seen_at and r.origin_offset <= s.origin_offset)) n
                where x.named) a
            order by a.i, a.status) k;
        if cardinality(known_line) > 0 then
            return;
        end if;
    end if;

    select
        r."at", r.seqs, r.refused_scopes, r.refused_lines, r.repeat_line, r.repeat_head, r.repeat_hit, r.repeat_counted, r.orphans, r.hit_first,
        r.hit_expires, r.hit_retry, r.hit_drift, r.hit_gate, r.hit_topic, r.hit_partition, r.hit_epoch, r.hit_offset, r.hit_client, r.hit_attempt,
        r.hit_payload, r.hit_canonical, r.hit_mode, r.hit_key, r.repeat_matched
    into
        at, seqs, refused_scopes, refused_lines, repeat_line, repeat_head, repeat_hit, repeat_counted, orphans, hit_first, hit_expires, hit_retry,
        hit_drift, hit_gate, hit_topic, hit_partition, hit_epoch, hit_offset, hit_client, hit_attempt, hit_payload, hit_canonical, hit_mode, hit_key,
        repeat_matched
    from dedup_register_3(
        p_gate, p_keep, p_scopes, p_entry, p_accounts, a_topic, a_partition, a_claim, a_seq, a_d_epoch, a_d_offset, a_new_epoch, a_new_offset,
        a_w_epoch, a_w_offset, a_outputs, a_min_epoch, a_min_offset, l_record, l_advance, l_epoch, l_offset, l_account, l_bytes, l_reason, l_scope,
        l_h, l_key, l_window, l_head, l_payload, l_canonical, l_mode, l_source, l_client, l_attempt, l_takeover, k_line, k_h, k_key, k_name) r;
end
$$;
