-- Closes an API registration at its client's request, so the next copy is NEW. That includes
-- the aliases of a document. A document or a correction also counts as rejected; see dedup_give_back_1.
-- A correction's event stands for the row. Its attempt is renamed, so that it answers no retry.
--
--   p_scope, p_key, p_h  ledger scope, key and digest
--   p_client, p_attempt  the origin that must own the row
--
-- Returns the time (at) and state:
--   1 closed now         3 another origin owns the live row
--   2 withdrawn earlier  4 no live row
-- With 1 and 2, first, expires, payload, mode, retry and drift describe the row.
create or replace function dedup_withdraw_1(
    p_scope text, p_key text, p_h bigint, p_client text, p_attempt text,
    out state smallint, out at timestamptz, out first timestamptz, out expires timestamptz, out payload bytea, out mode text, out retry bigint, out drift bigint
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
    v_window integer;
    v_row    record;
    e        dedup_sighting;
    c_reason constant text := 'withdrawn by its API client';
    c_place  constant text := format('api:%s/%s', p_client, p_attempt);
    c_back   constant text := left(p_attempt, 180) || ' (given back)';
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_withdraw_1 works under read committed only, not %', current_setting('transaction_isolation')
            using errcode = 'DL001';
    end if;
    select s.max_window into v_window from dedup_scope s where s.scope = p_scope for no key update /* the scope lock */;
    at := clock_timestamp();
    if not found then
        state := 4;
        return;
    end if;
    -- Look for the attempt's latest row, then for a live row of any origin.
    select d as whole, d.*, d.closed_at is null and d.expires_at > at and d.origin_attempt is distinct from c_back as live,
           d.origin_gate = dedup_gate_api_1() and d.origin_client = p_client
               and d.origin_attempt in (p_attempt, c_back) as own
    into v_row
    from dedup_ledger d
    where d.h = p_h and d.key = p_key and d.scope = p_scope
      and d.first_seen_at >= at - make_interval(secs => v_window) - interval '1 hour'
      and (d.closed_at is null and d.expires_at > at
           or d.closed_by = 'withdrawn' and d.origin_gate = dedup_gate_api_1()
              and d.origin_client = p_client and d.origin_attempt in (p_attempt, c_back))
    order by d.origin_gate = dedup_gate_api_1() and d.origin_client = p_client
                 and d.origin_attempt in (p_attempt, c_back) desc,
             d.closed_at is null desc, d.first_seen_at desc limit 1;
    if not coalesce(v_row.own and v_row.live, false) then
        for e in
            update dedup_sighting s set origin_attempt = c_back
            where s.scope = p_scope and s.key = p_key and s.origin_gate = dedup_gate_api_1()
              and s.origin_client = p_client
              and ((s.reason, s.origin_attempt) = ('correction', p_attempt) or s.origin_attempt = c_back) returning s.*
        loop
            perform dedup_give_back_1(false, p_client, c_reason, p_scope, coalesce(e.row_key, e.key), e.row_first_seen_at,
                                      dedup_delivery_1(null, null, e.origin_offset, e.seen_at), c_place, true) where e.reason = 'correction';
            select 1, e.row_first_seen_at, clock_timestamp(), e.payload_sha256, e.hash_mode, 0, 0 into state, first, expires, payload, mode, retry, drift;
        end loop;
        if found then
            return;
        end if;
    end if;
    if v_row.key is null then
        state := 4;
        return;
    end if;
    if v_row.own is not true then
        state := 3;
        return;
    end if;
    state := 2;
    if v_row.live then
        perform dedup_close_withdrawn_1(v_row.whole, at);
        if v_row.hash_mode <> 'raw' or v_row.document_kind is not null then -- else it is a call with a key
            perform dedup_give_back_1(false, p_client, c_reason, p_scope, coalesce(v_row.alias_of, p_key), v_row.first_seen_at,
                                      dedup_delivery_1(null, null, v_row.origin_offset, v_row.first_seen_at), c_place, true);
        end if;
        state := 1;
    end if;
    first := v_row.first_seen_at;
    expires := v_row.expires_at;
    payload := v_row.payload_sha256;
    mode := v_row.hash_mode;
    retry := v_row.retry_count;
    drift := v_row.drift_count;
end
$$;
