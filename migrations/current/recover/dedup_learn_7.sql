-- Recovers one batch of a partition's committed outputs into the ledger, after
-- PostgreSQL lost commits or another tool changed the group offset. NEW outputs
-- become rows; the others become events and counts. Repeating a batch changes nothing.
--
--   p_topic, p_partition, p_claim  the partition and the session's fencing token
--   p_seq                    sequence number to catch up with
--   p_known_*                expected sequence number and decided offset
--   p_to_epoch, p_to_offset  committed offset after this batch
--   p_outputs                end offsets of the outputs there, as JSON
--   p_keep                   duplicate events to keep per row
--   p_scopes                 ledger scopes, distinct and sorted by byte
--
-- Per output, ordered by origin, from its headers
--   l_status, l_reason       verdict and reason code
--   l_epoch, l_offset        the raw record
--   l_account, l_source      tenant:flow; sending service
--   l_scope, l_h, l_key      ledger scope, digest and primary key
--   l_bytes, l_payload       payload size and SHA-256
--   l_first, l_expires       the row's window; null for INVALID
--   l_matched                the matching key, unless it is the primary key of both
--   l_mode, l_canonical      hash mode and canonical hash of a NEW or DRIFT, from its payload; or null.
--                            An output without a key has its sender in l_canonical.
--   l_observed               observe mode sent it to clean; the array may be null
--   l_document               dedup-retry-count or 0, and then as in dedup_document_1; the array may be null
--   l_time                   the raw record's timestamp, or null
--   l_end                    window_end of a NEW, or null on the ledger's clock
--
--   k_line, k_h, k_key       aliases of the outputs, in line order
--   g_*                      raw ranges without an output, recorded as gaps
--
-- Returns the position's seq, d_epoch and d_offset. Raises DL001 and DL002.
create or replace function dedup_learn_7(
    p_topic uuid, p_partition integer, p_claim uuid, p_seq bigint,
    p_known_seq bigint, p_known_d_epoch integer, p_known_d_offset bigint,
    p_to_epoch integer, p_to_offset bigint, p_outputs text, p_keep integer, p_scopes text[],
    l_status text[], l_epoch integer[], l_offset bigint[], l_account text[],
    l_scope text[], l_h bigint[], l_key text[], l_reason text[], l_bytes bigint[],
    l_payload bytea[], l_source text[], l_first timestamptz[], l_expires timestamptz[],
    l_matched text[], l_mode text[], l_canonical bytea[], l_time timestamptz[],
    k_line integer[], k_h bigint[], k_key text[],
    g_from_epoch integer[], g_from_offset bigint[], g_to_epoch integer[], g_to_offset bigint[], l_end timestamptz[],
    l_observed boolean[], l_document text[],
    out seq bigint, out d_epoch integer, out d_offset bigint
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
set enable_hashjoin = off
set jit = off
as $$
declare
    v_now      timestamptz;
    v_position dedup_position;
    v_locked   integer;
    v_retries  bigint[];
    v_drifts   bigint[];
    v_output   dedup_output_1;
    v_alias    integer := 1; -- the next index into k_line
    v_restored boolean;
    v_counted  boolean;
    v_count_at timestamptz;
    v_line     dedup_line_2;
    v_in_clean dedup_line_2[] := '{}'; -- the keys of the outputs in clean
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_learn_7 works under read committed only, not %', current_setting('transaction_isolation')
            using errcode = 'DL001';
    end if;

    -- Scopes first, then the position, as the registration does.
    insert into dedup_scope (scope, gate)
    select s, dedup_gate_kafka_1() from unnest(p_scopes) s order by s collate "C" on conflict do nothing;
    select count(*) into v_locked
    from (select s.scope from dedup_scope s where s.scope = any(p_scopes) order by s.scope for no key update) x;
    if v_locked < coalesce(cardinality(p_scopes), 0) then
        raise exception 'a scope vanished before it was locked' using errcode = 'serialization_failure';
    end if;

    v_now := clock_timestamp();
    select * into v_position from dedup_position p
    where p.topic_id = p_topic and p.partition = p_partition for no key update;
    if not found or v_position.claim <> p_claim or v_position.timeline <> dedup_timeline_1()
       or v_position.seq < p_known_seq
       or (v_position.d_epoch, v_position.d_offset) < (p_known_d_epoch, p_known_d_offset) then
        raise exception 'claim, timeline, seq or D is not what the session left' using errcode = 'DL002';
    end if;

    -- For ledger_until, see dedup_record_clock_1.
    update dedup_scope s set max_window = greatest(s.max_window, x.win),
        ledger_until = case when x.untimed then null when s.max_window = 0 then '-infinity' else s.ledger_until end
    from (select y.scope, bool_or(y.status = 'NEW' and y.ends is null) as untimed,
                 max(ceil(extract(epoch from coalesce(y.ends - dedup_window_start_1(y.stamp, y.first),
                                                     y.expires - y.first))))::integer win
          from unnest(l_scope, l_status, l_first, l_expires, l_time, l_end)
               y (scope, status, first, expires, stamp, ends)
          where y.scope is not null group by 1) x
    where s.scope = x.scope and (s.max_window < x.win or x.untimed and s.ledger_until is not null);

    if to_regclass('public.dedup_sighting' || to_char(v_now at time zone 'UTC', '_YYYY_MM')) is null then
        perform dedup_months_1(3);
    end if;

    select * into v_retries, v_drifts
    from dedup_early_duplicates_1(l_status, l_scope, l_key, l_first, k_line, k_key);
    for v_output in
        select x.line, p_topic, p_partition, x.epoch, x.at, x.status, x.reason, x.observed,
               coalesce(x.account, '?:?'), x.source, x.scope, x.key, x.h,
               '{}'::text[], '{}'::bigint[], x.matched, x.bytes, x.payload, x.mode, x.canonical,
               x.first, x.expires, x.stamp, x.ends
        from unnest(l_epoch, l_offset, l_status, l_reason, l_observed, l_account, l_source, l_scope, l_key, l_h,
                    l_matched, l_bytes, l_payload, l_mode, l_canonical, l_first, l_expires, l_time, l_end) with ordinality
             x (epoch, at, status, reason, observed, account, source, scope, key, h,
                matched, bytes, payload, mode, canonical, first, expires, stamp, ends, line)
    loop
        while k_line[v_alias] = v_output.line loop
            v_output.aliases := v_output.aliases || k_key[v_alias];
            v_output.alias_h := v_output.alias_h || k_h[v_alias];
            v_alias := v_alias + 1;
        end loop;

        if v_output.status = 'NEW' or v_output.reason = 'correction' or v_output.observed then
            foreach v_line in array dedup_learn_lines_1(v_output) loop
                v_in_clean := array_append(v_in_clean, v_line); -- in place, unlike ||
            end loop;
        end if;

        if v_output.status = 'NEW' and v_output.key is not null then -- a Kafka tombstone has no key
            v_restored := dedup_learn_rows_2(
                v_now, v_output, v_retries[v_output.line], v_drifts[v_output.line], l_document[v_output.line]);
            continue when not v_restored;
        end if;

        -- Below the decided offset it was counted. It may have become a correction since.
        v_counted := (v_output.epoch, v_output."offset") < (v_position.d_epoch, v_position.d_offset);
        if not v_counted then
            v_count_at := coalesce(case when v_output.status = 'NEW' then v_output.first_seen_at end, v_now);
            perform dedup_account_1(
                v_output.account, date_trunc('hour', v_count_at, 'UTC'), v_output.status, 1, v_output.bytes);
            perform dedup_count_outcome_1(
                v_output.account, date_trunc('hour', v_now, 'UTC'), v_output.status, v_output.reason,
                v_output.observed, 1);
        end if;

        continue when v_output.status = 'NEW' or v_output.status = 'SEEN' and v_output.key is null
            and v_output.reason is distinct from 'feed.repeats';
        if not v_counted or v_output.status = 'DRIFT' and v_output.reason = 'correction' then
            perform dedup_learn_event_2(v_now, p_keep, v_output, v_counted, l_document[v_output.line]);
        end if;
    end loop;

    -- The recovery of the other partitions is not older than a day.
    perform dedup_order_events_1(x.scope, x.key, x.first, v_now - interval '1 day')
    from (select distinct s.scope, coalesce(s.row_key, s.key) as key, s.row_first_seen_at as first
          from dedup_sighting s
          where s.seen_at = v_now and (s.origin_topic, s.origin_partition) is not distinct from (p_topic, p_partition)
            and (s.status = 'DRIFT' or dedup_numbered_1(s.key))) x;

    perform dedup_follow_up_1(x.scope, x.key, x.first)
    from (select distinct d.doc->>'scope' as scope, d.doc->>'key' as key, (d.doc->>'firstSeenAt')::timestamptz as first
          from dedup_decision d
          where d.item_state = 'open'
            and ((d.doc->>'firstSeenAt')::timestamptz in (select unnest(l_first))) is true) x;

    perform dedup_close_items_1(v_in_clean, p_verdicts => null);

    insert into dedup_gap (found_at, topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind)
    select v_now, p_topic, p_partition, g.*, 'no_output'
    from unnest(g_from_epoch, g_from_offset, g_to_epoch, g_to_offset) g
    on conflict do nothing;
    if found then
        perform dedup_dismiss_again_1(d.doc#>>'{dismissed,origin}') from dedup_decision d
        where d.kind = 'dismiss' and d.doc#>>'{dismissed,what}' = 'gap';
    end if;

    update dedup_position p
    set seq = greatest(p.seq, p_seq) + 1, updated_at = v_now,
        d_epoch = case when (p.d_epoch, p.d_offset) < (p_to_epoch, p_to_offset) then p_to_epoch else p.d_epoch end,
        d_offset = case when (p.d_epoch, p.d_offset) < (p_to_epoch, p_to_offset) then p_to_offset else p.d_offset end,
        -- The committed offset never decreases, even if a batch is repeated.
        w_epoch = case when (p.w_epoch, p.w_offset) < (p_to_epoch, p_to_offset) then p_to_epoch else p.w_epoch end,
        w_offset = case when (p.w_epoch, p.w_offset) < (p_to_epoch, p_to_offset) then p_to_offset else p.w_offset end,
        outputs = case when (p.w_epoch, p.w_offset) <= (p_to_epoch, p_to_offset)
                       then p_outputs::jsonb else p.outputs end
    where p.topic_id = p_topic and p.partition = p_partition
    returning p.seq, p.d_epoch, p.d_offset into seq, d_epoch, d_offset;
end
$$;
