-- Registers a chunk in which some records have the dedup-attempt header: a gateway
-- registered the message through the API and then produced it to Kafka. It wraps
-- dedup_register_3, which documents all other parameters, the results and the errors.
--
--   l_takeover  per line: "client/attempt" of that API request, or null
--
-- If that attempt owns the live row of one of the record's keys, the row is closed
-- and the record is NEW. A second record with the same attempt is a duplicate of the
-- first. If dedup_register_3 refuses the chunk, no row is closed.
create or replace function dedup_takeover_1(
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
    out at timestamptz, out seqs bigint[],
    out refused_scopes integer[], out refused_lines integer[],
    out repeat_line integer[], out repeat_head integer[], out repeat_hit integer[], out repeat_counted boolean[], out orphans integer[],
    out hit_first timestamptz[], out hit_expires timestamptz[], out hit_retry bigint[], out hit_drift bigint[],
    out hit_gate smallint[], out hit_topic uuid[], out hit_partition integer[], out hit_epoch integer[],
    out hit_offset bigint[], out hit_client text[], out hit_attempt text[],
    out hit_payload bytea[], out hit_canonical bytea[], out hit_mode text[],
    out hit_key text[], out repeat_matched text[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
as $$
declare
    v_locked integer;
    v_window integer;
    v_now    timestamptz;
    v_from   timestamptz;
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_takeover_1 works under read committed only, not %', current_setting('transaction_isolation')
            using errcode = 'DL001';
    end if;
    begin
        -- Insert missing scopes before locking, in sorted order, to avoid deadlocks.
        insert into dedup_scope (scope) select s from unnest(p_scopes) s order by s collate "C" on conflict do nothing;
        select count(*), max(x.max_window) into v_locked, v_window
        from (select s.max_window from dedup_scope s where s.scope = any(p_scopes) order by s.scope
              for no key update /* the scope lock */) x;
        if v_locked < cardinality(p_scopes) then
            raise exception 'a scope vanished before it was locked' using errcode = 'serialization_failure';
        end if;
        v_now := clock_timestamp();
        v_from := v_now - make_interval(secs => v_window) - interval '1 hour';
        update dedup_ledger d set closed_at = v_now, closed_by = 'taken_over'
        from (select y.h, y.key, p_scopes[l_scope[y.line]] as scope, l_takeover[y.line] as attempt
              from (select generate_subscripts(l_h, 1) line, unnest(l_h) h, unnest(l_key) key
                    union all
                    select unnest(k_line), unnest(k_h), unnest(k_key)) y
              where l_takeover[y.line] is not null and l_scope[y.line] is not null) x
        where d.h = x.h and d.first_seen_at >= v_from and d.key = x.key and d.scope = x.scope
          and d.closed_at is null and d.expires_at > v_now
          and d.origin_gate = 2 and d.origin_client || '/' || d.origin_attempt = x.attempt;

        select
            r."at", r.seqs, r.refused_scopes, r.refused_lines, r.repeat_line, r.repeat_head, r.repeat_hit, r.repeat_counted, r.orphans, r.hit_first,
            r.hit_expires, r.hit_retry, r.hit_drift, r.hit_gate, r.hit_topic, r.hit_partition, r.hit_epoch, r.hit_offset, r.hit_client,
            r.hit_attempt, r.hit_payload, r.hit_canonical, r.hit_mode, r.hit_key, r.repeat_matched
        into
            at, seqs, refused_scopes, refused_lines, repeat_line, repeat_head, repeat_hit, repeat_counted, orphans, hit_first, hit_expires,
            hit_retry, hit_drift, hit_gate, hit_topic, hit_partition, hit_epoch, hit_offset, hit_client, hit_attempt, hit_payload, hit_canonical,
            hit_mode, hit_key, repeat_matched
        from dedup_register_3(
            p_gate, p_keep, p_scopes, p_entry, p_accounts, a_topic, a_partition, a_claim, a_seq, a_d_epoch, a_d_offset, a_new_epoch, a_new_offset,
            a_w_epoch, a_w_offset, a_outputs, a_min_epoch, a_min_offset, l_record, l_advance, l_epoch, l_offset, l_account, l_bytes, l_reason,
            l_scope, l_h, l_key, l_window, l_head, l_payload, l_canonical, l_mode, l_source, l_client, l_attempt, l_takeover, k_line, k_h, k_key,
            k_name) r;
        if cardinality(refused_scopes) > 0 or cardinality(refused_lines) > 0 then
            raise exception 'refused' using errcode = 'DL003'; -- the answer stays, what was closed does not
        end if;
    exception when sqlstate 'DL003' then null;
    end;
end
$$;
