-- Marks a registered record INVALID after an output topic rejected it. Closes all
-- its rows, or corrects its duplicate event, and moves its hourly count. The record
-- is identified by its origin, so a second call changes nothing.
--
--   p_topic, p_partition, p_epoch, p_offset  the raw record
--   p_claim                         the session's fencing token
--   p_account, p_bytes              tenant:flow; payload size
--   p_scope, p_key, p_h             ledger scope, key and digest; null without a key
--   p_payload, p_canonical, p_mode  its hashes as registered
--   p_source, p_reason              sending service; reason code, as in dedup_document
--   k_h, k_key                      its aliases
--   p_time                          its timestamp, or null
--
-- Raises DL001, and DL002 also if the record is not below the decided offset.
create or replace function dedup_reject(
    p_topic uuid, p_partition integer, p_claim uuid, p_epoch integer, p_offset bigint,
    p_account text, p_scope text, p_key text, p_h bigint, p_bytes bigint,
    p_payload bytea, p_canonical bytea, p_mode text, p_source text, p_reason text,
    k_h bigint[], k_key text[], p_time timestamptz
) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
    v_now      timestamptz;
    v_was      text;        -- the verdict under which the record was counted
    v_hour     timestamptz; -- and the hour
    v_event_at timestamptz; -- set if the record has no event yet, and gets one with this time
    v_row      record;
    v_seen     record;
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_reject works under read committed only, not %',
            current_setting('transaction_isolation') using errcode = 'DL001';
    end if;
    -- It closes a row, so it takes the scope lock as every writer does.
    perform 1 from dedup_scope s where s.scope = p_scope for no key update;
    v_now := clock_timestamp();
    -- Only a record that was decided can be refused by an output.
    perform 1 from dedup_position p
    where p.topic_id = p_topic and p.partition = p_partition and p.claim = p_claim and p.timeline = dedup_timeline()
      and (p_epoch, p_offset) < (p.d_epoch, p.d_offset)
    for no key update;
    if not found then
        raise exception 'claim, timeline or D is not what the session left' using errcode = 'DL002';
    end if;

    -- 1. If it was NEW, it has rows. Close them.
    select d.ctid as place, d.first_seen_at, d.closed_by, min(d.first_seen_at) over () as counted_at into v_row
    from dedup_ledger d
    where d.h = p_h and d.key = p_key and d.scope = p_scope
      and d.origin_offset = p_offset and d.origin_epoch = p_epoch
      and d.origin_partition = p_partition and d.origin_topic = p_topic
    order by d.first_seen_at desc limit 1;
    if found then
        if v_row.closed_by = 'output.rejected' then
            return;
        end if;
        update dedup_ledger d set closed_at = coalesce(d.closed_at, v_now), closed_by = 'output.rejected'
        where d.ctid = v_row.place and d.first_seen_at = v_row.first_seen_at;
        -- Close the rows of its aliases too.
        for i in 1 .. coalesce(cardinality(k_h), 0) loop
            update dedup_ledger d set closed_at = coalesce(d.closed_at, v_now), closed_by = 'output.rejected'
            where d.h = k_h[i] and d.key = k_key[i] and d.scope = p_scope and d.first_seen_at = v_row.first_seen_at
              and d.origin_offset = p_offset and d.origin_epoch = p_epoch
              and d.origin_partition = p_partition and d.origin_topic = p_topic;
        end loop;
        v_was := 'NEW';
        v_event_at := v_row.counted_at; -- the hour where it was counted
    end if;

    -- 2. Otherwise it was a duplicate. Correct its event, and take it off the counters of its row.
    if v_was is null then
        select e.place, e.seen_at, e.status, e.delivered_as, e.row_first_seen_at, coalesce(e.row_key, e.key) as row_key
        into v_seen
        from dedup_event_of(
            coalesce(p_scope, p_account), p_key, p_payload, p_topic, p_partition, p_epoch, p_offset) e;
        if found then
            v_seen.place := coalesce(v_seen.place, dedup_unpack(p_topic, p_partition, p_epoch, p_offset));
            update dedup_sighting d
            set status = 'INVALID', state = 'open', reason = split_part(p_reason, '|', 1), delivered_as = null
            where d.ctid = v_seen.place and d.seen_at = v_seen.seen_at
              and (d.status <> 'INVALID' or d.delivered_as = 'observed');
            if v_seen.status = 'INVALID' then
                return;
            end if;

            v_was := v_seen.status;
            v_hour := date_trunc('hour', v_seen.seen_at, 'UTC');
            update dedup_ledger d
            set retry_count = greatest(0, d.retry_count - 1),
                drift_count = greatest(0, d.drift_count - (v_was = 'DRIFT')::integer)
            where d.h = case when v_seen.row_key = p_key then p_h else dedup_digest(p_scope, v_seen.row_key) end
              and d.scope = p_scope and d.key = v_seen.row_key and d.first_seen_at = v_seen.row_first_seen_at;
        elsif p_key is null then
            -- A Kafka tombstone has neither row nor event: assume the current hour.
            v_was := 'NEW';
            v_event_at := v_now;
        else
            -- Its event was not kept. Judge it again by the first of its keys that has a live row, and assume the
            -- hour of that row's latest duplicate. If d is an alias, p is its primary row.
            v_event_at := v_now;
            select case when d.payload_sha256 = p_payload then 'SEEN'
                        when d.hash_mode <> p_mode or p_mode = 'raw'
                             or d.canonical_sha256 is distinct from p_canonical then 'DRIFT'
                        else 'SEEN' end as status,
                   coalesce(p.last_seen_at, d.last_seen_at) as last_seen_at,
                   coalesce(p.key, d.key) as row_key, coalesce(p.h, d.h) as row_h, d.first_seen_at
            into v_seen
            from (select p_h as h, p_key as key, 0 as nth
                  union all select unnest(k_h), unnest(k_key), generate_subscripts(k_h, 1)) x
            join dedup_ledger d
                on d.h = x.h and d.key = x.key and d.scope = p_scope and d.closed_at is null and d.expires_at > v_now
            left join dedup_ledger p
                on p.h = dedup_digest(p_scope, d.alias_of) and p.key = d.alias_of and p.scope = p_scope
                and p.first_seen_at = d.first_seen_at
            order by x.nth, d.first_seen_at desc limit 1;
            if found then
                v_was := v_seen.status;
                v_event_at := v_seen.last_seen_at;
                update dedup_ledger d
                set retry_count = greatest(0, d.retry_count - 1),
                    drift_count = greatest(0, d.drift_count - (v_was = 'DRIFT')::integer)
                where d.h = v_seen.row_h and d.scope = p_scope and d.key = v_seen.row_key
                  and d.first_seen_at = v_seen.first_seen_at;
            end if;
        end if;
    end if;

    -- 3. Give it an INVALID event, unless step 2 has corrected one.
    if v_event_at is not null then
        v_hour := date_trunc('hour', v_event_at, 'UTC');
        if to_regclass('public.dedup_sighting' || to_char(v_event_at at time zone 'UTC', '_YYYY_MM')) is null then
            perform dedup_month(v_event_at);
        end if;
        insert into dedup_sighting (
            seen_at, row_first_seen_at, origin_offset, origin_partition, origin_epoch, origin_gate, origin_topic,
            scope, key, status, state, reason,
            payload_sha256, source_service, flow, record_time,
            source_name, sent_by)
        values (
            v_event_at, null, p_offset, p_partition, p_epoch, dedup_gate_kafka(), p_topic,
            coalesce(p_scope, p_account), p_key, 'INVALID', 'open', split_part(p_reason, '|', 1),
            p_payload, p_source, split_part(p_account, ':', 2), p_time,
            dedup_document(p_reason, 'name'), dedup_document(p_reason, 'sender'));
    end if;

    -- 4. Move its hourly count.
    if v_was is not null then
        perform dedup_account(p_account, v_hour, 'INVALID', 1, p_bytes);
        perform dedup_account(p_account, v_hour, v_was, -1, -p_bytes);
    end if;
end
$$;
