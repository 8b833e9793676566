-- Takes back an API registration at its client's request, so that the next copy is NEW. The attempt has made either
-- a row, which dedup_close_withdrawn closes with its aliases, or the event of a correction. A document or a
-- correction then also counts as rejected; see dedup_give_back.
--
-- A row or event that stays gets ' (given back)' after its attempt ID, so that it answers no retry.
--
--   p_scope, p_key, p_h  ledger scope, key and digest
--   p_client, p_attempt  the origin that must own the row
--
-- Returns the time (at), and one of the states declared below. With the first two, the other results describe the row.
create or replace function dedup_withdraw(
    p_scope text, p_key text, p_h bigint, p_client text, p_attempt text,
    out state smallint, out at timestamptz, out first timestamptz, out expires timestamptz, out payload bytea,
    out mode text, out retry bigint, out drift bigint
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
    c_withdrawn_now     constant smallint := 1;
    c_withdrawn_earlier constant smallint := 2;
    c_other_owner       constant smallint := 3;
    c_no_live_row       constant smallint := 4;

    c_reason     constant text := 'withdrawn by its API client';
    c_place      constant text := format('api:%s/%s', p_client, p_attempt);
    c_given_back constant text := left(p_attempt, 180) || ' (given back)';

    v_window      integer;
    v_row         record;
    v_event       dedup_sighting;
    v_is_document boolean; -- the client sent a document, not just a key
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_withdraw works under read committed only, not %',
            current_setting('transaction_isolation') using errcode = 'DL001';
    end if;

    select s.max_window into v_window from dedup_scope s where s.scope = p_scope
    for no key update /* the scope lock */;
    at := clock_timestamp();
    if not found then
        state := c_no_live_row;
        return;
    end if;

    -- Look for the attempt's latest row, then for a live row of any origin.
    select d as whole, d.*,
           d.closed_at is null and d.expires_at > at and d.origin_attempt is distinct from c_given_back as live,
           d.origin_gate = dedup_gate_api() and d.origin_client = p_client
               and d.origin_attempt in (p_attempt, c_given_back) as own
    into v_row
    from dedup_ledger d
    where d.h = p_h and d.key = p_key and d.scope = p_scope
      and d.first_seen_at >= at - make_interval(secs => v_window) - interval '1 hour'
      and ((d.closed_at is null and d.expires_at > at)
           or (d.closed_by = 'withdrawn' and d.origin_gate = dedup_gate_api()
               and d.origin_client = p_client and d.origin_attempt in (p_attempt, c_given_back)))
    order by own desc, d.closed_at is null desc, d.first_seen_at desc
    limit 1;

    -- If the attempt has no live row, it may have been a correction of another's.
    if not coalesce(v_row.own and v_row.live, false) then
        for v_event in
            update dedup_sighting s set origin_attempt = c_given_back
            where s.scope = p_scope and s.key = p_key and s.origin_gate = dedup_gate_api()
              and s.origin_client = p_client
              and ((s.reason, s.origin_attempt) = ('correction', p_attempt) or s.origin_attempt = c_given_back)
            returning s.*
        loop
            if v_event.reason = 'correction' then
                perform dedup_give_back(
                    p_dry => false, p_actor => p_client, p_reason => c_reason, p_scope => p_scope,
                    p_key => coalesce(v_event.row_key, v_event.key), p_first => v_event.row_first_seen_at,
                    p_delivery => dedup_delivery(null, null, v_event.origin_offset, v_event.seen_at),
                    p_place => c_place, p_withdrawn => true);
            end if;
            state := c_withdrawn_now;
            first := v_event.row_first_seen_at;
            expires := clock_timestamp();
            payload := v_event.payload_sha256;
            mode := v_event.hash_mode;
            retry := 0;
            drift := 0;
        end loop;
        if found then
            return;
        end if;
    end if;

    if v_row.key is null then
        state := c_no_live_row;
        return;
    end if;
    if v_row.own is not true then
        state := c_other_owner;
        return;
    end if;

    if v_row.live then
        perform dedup_close_withdrawn(v_row.whole, at);
        v_is_document := v_row.hash_mode <> 'raw' or v_row.document_kind is not null;
        if v_is_document then
            perform dedup_give_back(
                p_dry => false, p_actor => p_client, p_reason => c_reason, p_scope => p_scope,
                p_key => coalesce(v_row.alias_of, p_key), p_first => v_row.first_seen_at,
                p_delivery => dedup_delivery(null, null, v_row.origin_offset, v_row.first_seen_at),
                p_place => c_place, p_withdrawn => true);
        end if;
        state := c_withdrawn_now;
    else
        state := c_withdrawn_earlier;
    end if;
    first := v_row.first_seen_at;
    expires := v_row.expires_at;
    payload := v_row.payload_sha256;
    mode := v_row.hash_mode;
    retry := v_row.retry_count;
    drift := v_row.drift_count;
end
$$;
