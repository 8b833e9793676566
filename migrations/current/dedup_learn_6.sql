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
--   l_mode, l_canonical      hash mode and canonical hash of a NEW or DRIFT, from its payload; or null
--   l_observed               observe mode sent it to clean; the array may be null
--   l_time                   the raw record's timestamp, or null
--   l_end                    window_end of a NEW, or null on the ledger's clock
--
--   k_line, k_h, k_key       aliases of the outputs, in line order
--   g_*                      raw ranges without an output, recorded as gaps
--
-- Returns the position's seq, d_epoch and d_offset. Raises DL001 and DL002.
create or replace function dedup_learn_6(
    p_topic uuid, p_partition integer, p_claim uuid, p_seq bigint,
    p_known_seq bigint, p_known_d_epoch integer, p_known_d_offset bigint,
    p_to_epoch integer, p_to_offset bigint, p_outputs text, p_keep integer, p_scopes text[],
    l_status text[], l_epoch integer[], l_offset bigint[], l_account text[],
    l_scope text[], l_h bigint[], l_key text[], l_reason text[], l_bytes bigint[],
    l_payload bytea[], l_source text[], l_first timestamptz[], l_expires timestamptz[],
    l_matched text[], l_mode text[], l_canonical bytea[], l_time timestamptz[], k_line integer[], k_h bigint[], k_key text[],
    g_from_epoch integer[], g_from_offset bigint[], g_to_epoch integer[], g_to_offset bigint[], l_end timestamptz[],
    l_observed boolean[],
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
    v_account  text;
    v_place    tid;
    v_first    timestamptz;
    v_kept     bigint;
    v_row_key  text;
    v_known    boolean;
    v_counted  boolean;
    v_passed   boolean;
    v_matched  text;
    v_alias_of text;
    v_reopened timestamptz;
    v_retries  bigint[];
    v_drifts   bigint[];
    v_k        integer := coalesce(cardinality(k_line), 0);
    v_a        integer := 1;
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_learn_6 works under read committed only, not %', current_setting('transaction_isolation')
            using errcode = 'DL001';
    end if;

    -- Scopes first, then the position, as the registration does.
    insert into dedup_scope (scope, gate) select s, 1 from unnest(p_scopes) s order by s collate "C" on conflict do nothing;
    select count(*) into v_locked
    from (select s.scope from dedup_scope s where s.scope = any(p_scopes) order by s.scope for no key update) x;
    if v_locked < coalesce(cardinality(p_scopes), 0) then
        raise exception 'a scope vanished before it was locked' using errcode = 'serialization_failure';
    end if;
    v_now := clock_timestamp();
    select * into v_position from dedup_position p
    where p.topic_id = p_topic and p.partition = p_partition for no key update;
    if not found or v_position.claim <> p_claim or v_position.timeline <> dedup_timeline_1()
       or v_position.seq < p_known_seq or (v_position.d_epoch, v_position.d_offset) < (p_known_d_epoch, p_known_d_offset) then
        raise exception 'claim, timeline, seq or D is not what the session left' using errcode = 'DL002';
    end if;

    -- For ledger_until, see dedup_record_clock_1.
    update dedup_scope s set max_window = greatest(s.max_window, x.win), ledger_until = case when not x.untimed then s.ledger_until end
    from (select y.scope, bool_or(y.status = 'NEW' and y.ends is null) as untimed,
                 max(ceil(extract(epoch from coalesce(y.ends - dedup_window_start_1(y.stamp, y.first), y.expires - y.first))))::integer win
          from unnest(l_scope, l_status, l_first, l_expires, l_time, l_end) y (scope, status, first, expires, stamp, ends)
          where y.scope is not null group by 1) x
    where s.scope = x.scope and (s.max_window < x.win or x.untimed and s.ledger_until is not null);
    if to_regclass('public.dedup_sighting' || to_char(v_now at time zone 'UTC', '_YYYY_MM')) is null then
        perform dedup_months_1(3);
    end if;

    select * into v_retries, v_drifts from dedup_early_duplicates_1(l_status, l_scope, l_key, l_first, k_line, k_key);
    for i in 1 .. coalesce(cardinality(l_status), 0) loop
        v_account := coalesce(l_account[i], '?:?');

        if l_status[i] = 'NEW' and l_key[i] is not null then -- a Kafka tombstone has no key
            v_known := exists (
                select from dedup_ledger d
                where d.h = l_h[i] and d.key = l_key[i] and d.scope = l_scope[i]
                  and d.origin_offset = l_offset[i] and d.origin_epoch = l_epoch[i]
                  and d.origin_partition = p_partition and d.origin_topic = p_topic);
            -- A reopened row comes back closed, so it takes no key from the copy that followed it.
            select min(a.at) into v_reopened from dedup_action a
            where a.scope = l_scope[i] and a.key = l_key[i] and a.kind = 'reopen' and a.detail->>'outcome' = 'done'
              and (a.detail->>'firstSeenAt')::timestamptz = l_first[i];
            -- Treat each alias like the primary key below. Another record loses only the
            -- conflicting key and keeps its others.
            while v_a <= v_k and k_line[v_a] <= i loop
                if k_line[v_a] = i and not v_known then
                    if v_reopened is null then
                        perform dedup_displace_1(v_now, l_scope[i], k_h[v_a], k_key[v_a], l_first[i], l_expires[i], l_time[i], l_end[i]);
                    end if;
                    if to_regclass('public.dedup_ledger' || to_char(l_first[i] at time zone 'UTC', '_YYYY_MM')) is null then
                        perform dedup_month_1(l_first[i]);
                    end if;
                    insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_offset, origin_partition, origin_epoch,
                                              origin_gate, origin_topic, scope, key, alias_of, payload_sha256, canonical_sha256, hash_mode, source_service, flow, closed_at, closed_by, record_time, window_end)
                    values (k_h[v_a], l_first[i], l_first[i], l_expires[i], l_offset[i], p_partition, l_epoch[i],
                            1, p_topic, l_scope[i], k_key[v_a], l_key[i], l_payload[i], l_canonical[i], coalesce(l_mode[i], 'raw'), l_source[i], split_part(v_account, ':', 2),
                            v_reopened, case when v_reopened is not null then 'reopened' end, l_time[i], l_end[i]);
                end if;
                v_a := v_a + 1;
            end loop;
            continue when v_known;
            if v_reopened is null then
                perform dedup_displace_1(v_now, l_scope[i], l_h[i], l_key[i], l_first[i], l_expires[i], l_time[i], l_end[i]);
            end if;
            if to_regclass('public.dedup_ledger' || to_char(l_first[i] at time zone 'UTC', '_YYYY_MM')) is null then
                perform dedup_month_1(l_first[i]);
            end if;
            insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_offset, origin_partition, origin_epoch,
                                      origin_gate, origin_topic, scope, key, payload_sha256, canonical_sha256, hash_mode, source_service, flow, closed_at, closed_by, record_time, window_end,
                                      retry_count, drift_count)
            values (l_h[i], l_first[i], case when v_retries[i] > 0 then v_now else l_first[i] end, l_expires[i], l_offset[i], p_partition, l_epoch[i],
                    1, p_topic, l_scope[i], l_key[i], l_payload[i], l_canonical[i], coalesce(l_mode[i], 'raw'), l_source[i], split_part(v_account, ':', 2),
                    v_reopened, case when v_reopened is not null then 'reopened' end, l_time[i], l_end[i], v_retries[i], v_drifts[i]);
        end if;

        -- Below D it was counted when it was decided. It may have become a correction later.
        v_counted := (l_epoch[i], l_offset[i]) < (v_position.d_epoch, v_position.d_offset);
        v_passed := l_status[i] = 'DRIFT' and l_reason[i] is not distinct from 'correction';
        if not v_counted then
            perform dedup_account_1(v_account, date_trunc('hour', coalesce(case when l_status[i] = 'NEW' then l_first[i] end, v_now), 'UTC'),
                                    l_status[i], 1, l_bytes[i]);
        end if;
        continue when l_status[i] = 'NEW' or l_status[i] = 'SEEN' and l_key[i] is null or v_counted and not v_passed;

        v_kept := 0;
        v_row_key := null;
        if l_status[i] in ('SEEN', 'DRIFT') then
            v_matched := coalesce(l_matched[i], l_key[i]);
            select d.ctid, d.first_seen_at, d.retry_count + 1, d.key, d.alias_of into v_place, v_first, v_kept, v_row_key, v_alias_of from dedup_ledger d
            where d.h = case when v_matched = l_key[i] then l_h[i] else dedup_digest_1(l_scope[i], v_matched) end
              and d.key = v_matched and d.scope = l_scope[i]
              and d.first_seen_at = l_first[i]
            order by d.closed_at is null desc limit 1;
            if v_alias_of is not null then
                -- Counted at the row of the primary key. Rows of one time and key
                -- lie in one scope, so this is the one that the alias names.
                select d.ctid, d.first_seen_at, d.retry_count + 1, d.key into v_place, v_first, v_kept, v_row_key from dedup_ledger d
                where d.h = dedup_digest_1(l_scope[i], v_alias_of) and d.key = v_alias_of and d.scope = l_scope[i]
                  and d.first_seen_at = l_first[i]
                order by d.closed_at is null desc limit 1;
            end if;
            if not found then
                v_kept := 0;
                v_row_key := v_matched; -- until dedup_early_duplicates_1 knows the primary key
            elsif not v_counted then
                update dedup_ledger d set retry_count = d.retry_count + 1, last_seen_at = v_now,
                       drift_count = d.drift_count + case when l_status[i] = 'DRIFT' then 1 else 0 end
                where d.ctid = v_place and d.first_seen_at = v_first;
            end if;
        end if;
        if v_passed then
            -- The record is in clean, so it replaces an uncommitted correction that was
            -- registered after the loss.
            update dedup_sighting s set reason = 'drift.repeated'
            from dedup_equal_drifts_2(l_scope[i], v_row_key, l_first[i], l_payload[i], l_mode[i], l_canonical[i]) e
                 join dedup_position p on p.topic_id = e.topic and p.partition = e.partition
            where s.ctid = e.place and s.seen_at = e.seen_at and e.reason = 'correction' and (e.epoch, e."offset") >= (p.w_epoch, p.w_offset)
              and (e.topic, e.partition) <> (p_topic, p_partition); -- here, the payload can pass again after another version
        end if;
        if v_passed and v_counted then
            update dedup_sighting s set reason = l_reason[i], state = null
            from dedup_equal_drifts_2(l_scope[i], v_row_key, l_first[i], l_payload[i], l_mode[i], l_canonical[i]) e
            where s.ctid = e.place and s.seen_at = e.seen_at
              and (e.topic, e.partition, e.epoch, e."offset") = (p_topic, p_partition, l_epoch[i], l_offset[i]);
            continue when found;
        end if;
        if v_kept <= p_keep or v_passed or l_status[i] = 'DRIFT' and (
            l_reason[i] = 'drift.reverted' or l_observed[i] and l_reason[i] is distinct from 'drift.repeated'
            or dedup_reviewed_1(l_reason[i]) and dedup_drifts_2(l_scope[i], v_row_key, v_first) > 0 and not exists (
                select from dedup_equal_drifts_2(l_scope[i], v_row_key, v_first, l_payload[i], null, null) e where dedup_reviewed_1(e.reason)))
        then
            insert into dedup_sighting (seen_at, row_first_seen_at, row_key, matched, origin_offset, origin_partition, origin_epoch, origin_gate, origin_topic,
                                        scope, key, status, state, reason, payload_sha256, source_service, flow, record_time, canonical_sha256, hash_mode,
                                        aliases, delivered_as, sender)
            values (v_now, case when v_kept > 0 then v_first else l_first[i] end, nullif(v_row_key, l_key[i]), l_matched[i],
                    l_offset[i], p_partition, l_epoch[i], 1, p_topic,
                    coalesce(l_scope[i], v_account), l_key[i], l_status[i],
                    case when l_status[i] = 'SEEN' then null when l_observed[i] then 'released' else 'open' end, l_reason[i],
                    l_payload[i], l_source[i], split_part(v_account, ':', 2),
                    l_time[i], case when l_key[i] is not null then l_canonical[i] end, case when l_status[i] = 'DRIFT' then coalesce(l_mode[i], 'raw') end,
                    case when l_status[i] = 'DRIFT' then (select string_agg(k.key, ' ') from unnest(k_line, k_key) k (line, key) where k.line = i) end,
                    case when l_observed[i] then 'observed' end,
                    case when l_key[i] is null then encode(l_canonical[i], 'escape') end); -- see dedup_store_duplicates_3
        end if;
    end loop;
    -- Each key of the outputs in clean, as a line with the fields that dedup_close_items_1 reads.
    perform dedup_close_items_1(array(
        select row(null, k.i, null, null, null, null, l_offset[k.i], null, null, p_partition, p_topic, l_account[k.i], l_scope[k.i], k.key,
                   l_payload[k.i], l_mode[k.i], l_canonical[k.i], null, null, null, null, nullif(l_key[k.i], k.key))::dedup_line_1
        from (select generate_subscripts(l_key, 1), unnest(l_key) union all select unnest(k_line), unnest(k_key)) k (i, key)
        where l_status[k.i] = 'NEW' or l_reason[k.i] = 'correction' or l_observed[k.i]), null, null);
    insert into dedup_gap (found_at, topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind)
    select v_now, p_topic, p_partition, g.*, 'no_output'
    from unnest(g_from_epoch, g_from_offset, g_to_epoch, g_to_offset) g
    on conflict do nothing;

    update dedup_position p
    set seq = greatest(p.seq, p_seq) + 1, updated_at = v_now,
        d_epoch = case when (p.d_epoch, p.d_offset) < (p_to_epoch, p_to_offset) then p_to_epoch else p.d_epoch end,
        d_offset = case when (p.d_epoch, p.d_offset) < (p_to_epoch, p_to_offset) then p_to_offset else p.d_offset end,
        -- The committed offset never decreases, even if a batch is repeated.
        w_epoch = case when (p.w_epoch, p.w_offset) < (p_to_epoch, p_to_offset) then p_to_epoch else p.w_epoch end,
        w_offset = case when (p.w_epoch, p.w_offset) < (p_to_epoch, p_to_offset) then p_to_offset else p.w_offset end,
        outputs = case when (p.w_epoch, p.w_offset) <= (p_to_epoch, p_to_offset) then p_outputs::jsonb else p.outputs end
    where p.topic_id = p_topic and p.partition = p_partition
    returning p.seq, p.d_epoch, p.d_offset into seq, d_epoch, d_offset;
end
$$;
