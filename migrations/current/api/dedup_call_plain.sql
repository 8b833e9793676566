-- Fast path for one API request with a new key. It takes the scope lock, looks the
-- key up, inserts the row and counts it, without dedup_register's array statements.
--
--   p_scope, p_h, p_key             ledger scope, digest and key
--   p_account, p_bytes              tenant:flow; payload size
--   p_window                        window in seconds
--   p_payload, p_canonical, p_mode  payload hash, canonical hash and hash mode
--   p_source, p_client, p_attempt   sending service and origin
--   p_named                         the client may retry with this attempt ID
--
-- Returns the registration time if all of these hold:
--   - the scope's ingress is the API, and its longest window covers p_window;
--   - the month's partitions exist;
--   - the key has no row, live or not, within that longest window;
--   - with p_named, it has no row within 14 days and no duplicate event.
-- Otherwise it writes nothing and returns null, and the caller uses dedup_call.
-- Releasing the lock in between is the same as the request arriving a moment later.
create or replace function dedup_call_plain(
    p_scope text, p_account text, p_bytes bigint, p_h bigint, p_key text, p_window integer,
    p_payload bytea, p_canonical bytea, p_mode text, p_source text, p_client text, p_attempt text, p_named boolean
) returns timestamptz
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
-- As in dedup_register: planned once, for the index.
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
    c_kept   constant interval := interval '14 days';
    v_window integer;
    v_from   timestamptz;
    v_at     timestamptz;
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_call_plain works under read committed only, not %',
            current_setting('transaction_isolation') using errcode = 'DL001';
    end if;
    select s.max_window into v_window from dedup_scope s where s.scope = p_scope and s.gate = dedup_gate_api()
    for no key update /* the scope lock */;
    if not found or v_window < p_window then
        return null;
    end if;
    v_at := clock_timestamp();
    if to_regclass('public.dedup_ledger' || to_char(v_at at time zone 'UTC', '_YYYY_MM')) is null
       or to_regclass('public.dedup_sighting' || to_char(v_at at time zone 'UTC', '_YYYY_MM')) is null then
        return null;
    end if;

    v_from := v_at - make_interval(secs => v_window) - interval '1 hour';
    if p_named then
        v_from := least(v_from, v_at - c_kept - interval '1 hour');
        if exists (select from dedup_sighting d
                   where d.scope = p_scope and d.key = p_key and d.seen_at >= v_at - c_kept) then
            return null;
        end if;
    end if;
    if exists (select from dedup_ledger d
               where d.h = p_h and d.first_seen_at >= v_from and d.key = p_key and d.scope = p_scope) then
        return null;
    end if;

    insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_offset, origin_gate,
                              scope, key, payload_sha256, canonical_sha256, hash_mode, source_service, flow,
                              origin_client, origin_attempt)
    values (p_h, v_at, v_at, v_at + make_interval(secs => p_window), 1, dedup_gate_api(),
            p_scope, p_key, p_payload, p_canonical, coalesce(p_mode, 'raw'), p_source, split_part(p_account, ':', 2),
            p_client, p_attempt);
    insert into dedup_hour as d (scope, hour, status, count, bytes, versions, repeats, observed, requests)
    values (p_account, date_trunc('hour', v_at, 'UTC'), 'NEW', 1, p_bytes, 0, 0, 0, 1)
    on conflict (scope, hour, status) do update
    set count = d.count + excluded.count, bytes = d.bytes + excluded.bytes, requests = d.requests + 1;
    return v_at;
end
$$;
