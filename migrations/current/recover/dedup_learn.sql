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
--   l_document               dedup-retry-count or 0, and then as in dedup_document; the array may be null
--   l_time                   the raw record's timestamp, or null
--   l_end                    window_end of a NEW, or null on the ledger's clock
--
--   k_line, k_h, k_key       aliases of the outputs, in line order
--   g_*                      raw ranges without an output, recorded as gaps
--
-- Returns the position's seq, d_epoch and d_offset. Raises DL001 and DL002.
create or replace function dedup_learn(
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
-- The steps inherit these settings, as in dedup_register.
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
set enable_hashjoin = off
set enable_memoize = off
set jit = off
as $$
declare
    v_now      timestamptz;
    v_position dedup_position;
    v_outputs  dedup_output[];
    v_retries  bigint[];
    v_drifts   bigint[];
    v_known    integer[]; -- the NEW outputs whose rows the ledger has
    v_events   dedup_output_event[];
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_learn works under read committed only, not %', current_setting('transaction_isolation')
            using errcode = 'DL001';
    end if;

    -- 1. Lock the scopes and then the position, as the registration does.
    perform dedup_learn_lock_scopes(p_scopes);
    v_now := clock_timestamp();
    v_position := dedup_learn_lock_position(
        p_topic, p_partition, p_claim, p_known_seq, p_known_d_epoch, p_known_d_offset);

    -- 2. Prepare. k_line is sorted, so width_bucket counts the aliases up to a line.
    v_outputs := array(
        select row(x.line, p_topic, p_partition, x.epoch, x.at,
                   (x.epoch, x.at) < (v_position.d_epoch, v_position.d_offset), x.observed, x.h, x.bytes,
                   x.first, x.expires, x.stamp, x.ends,
                   x.status, x.reason, coalesce(x.account, '?:?'), x.source, x.scope, x.key, x.matched,
                   x.payload, x.mode, x.canonical, x.document,
                   k_key[aliases.first : aliases.last], k_h[aliases.first : aliases.last])::dedup_output
        from unnest(l_epoch, l_offset, l_observed, l_h, l_bytes, l_first, l_expires, l_time, l_end, l_status, l_reason,
                    l_account, l_source, l_scope, l_key, l_matched, l_payload, l_mode, l_canonical, l_document)
             with ordinality x (epoch, at, observed, h, bytes, first, expires, stamp, ends, status, reason,
                                account, source, scope, key, matched, payload, mode, canonical, document, line),
             lateral (select width_bucket(x.line::integer - 1, k_line) + 1 as first,
                             width_bucket(x.line::integer, k_line) as last) aliases);
    perform dedup_learn_windows(v_outputs);
    if to_regclass('public.dedup_sighting' || to_char(v_now at time zone 'UTC', '_YYYY_MM')) is null then
        perform dedup_months(3);
    end if;

    -- 3. Restore the rows.
    select * into v_retries, v_drifts
    from dedup_early_duplicates(l_status, l_scope, l_key, l_first, k_line, k_key);
    v_known := dedup_learn_rows(v_now, v_outputs, v_retries, v_drifts);

    -- 4. Restore the duplicates and dead letters.
    v_events := dedup_learn_originals(v_outputs);
    if cardinality(v_events) > 0 then
        perform dedup_learn_repeats(v_now, v_outputs, v_events);
        perform dedup_learn_events(v_now, p_keep, v_outputs, v_events);
        perform dedup_learn_order(v_now, p_topic, p_partition);
    end if;

    -- 5. Close the review items that these outputs settle.
    perform dedup_follow_up(x.scope, x.key, x.first)
    from (select distinct d.doc->>'scope' as scope, d.doc->>'key' as key, (d.doc->>'firstSeenAt')::timestamptz as first
          from dedup_decision d
          where d.item_state = 'open'
            and ((d.doc->>'firstSeenAt')::timestamptz in (select unnest(l_first))) is true) x;
    perform dedup_close_items(dedup_learn_lines(v_outputs), p_verdicts => null);

    -- 6. Finish.
    perform dedup_learn_counts(v_now, v_outputs, v_known);
    perform dedup_learn_gaps(v_now, p_topic, p_partition, g_from_epoch, g_from_offset, g_to_epoch, g_to_offset);
    select * into seq, d_epoch, d_offset
    from dedup_learn_advance(v_now, p_topic, p_partition, p_seq, p_to_epoch, p_to_offset, p_outputs);
end
$$;
