-- Ends a key's window at an operator's request, so the next copy is NEW. It closes the
-- rows of the primary key and of all aliases, and writes the audit event.
--
--   p_dry              only look
--   p_actor, p_reason  who and why. The same key and reason again is a retry.
--   p_scope, p_key     ledger scope, and the primary key or an alias
--
--   state   'reopened' (now or earlier), 'open' (dry run), 'none' (no live row),
--           'uncommitted' (the row's record may be redelivered) or 'stale' (a retry,
--           but a later copy owns the key)
--   action  ID of the audit event
--   closed  the rows as JSON, primary key first
create or replace function dedup_reopen(
    p_dry boolean, p_actor text, p_reason text, p_scope text, p_key text,
    out state text, out action bigint, out closed jsonb
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
set bytea_output = hex
as $$
declare
    v_h    bigint := dedup_digest(p_scope, p_key);
    v_now  timestamptz;
    v_row  record;
    v_key  text;
    v_rows tid[];
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_reopen works under read committed only, not %',
            current_setting('transaction_isolation') using errcode = 'DL001';
    end if;
    perform from dedup_scope s where s.scope = p_scope for no key update; -- the scope lock
    v_now := clock_timestamp();

    -- The key's live row, or else the last one that was reopened.
    select d.ctid, d.*, d as whole into v_row from dedup_ledger d
    where d.h = v_h and d.key = p_key and d.scope = p_scope and d.expires_at > v_now
      and (d.closed_at is null or d.closed_by = 'reopened')
    order by d.closed_at is null desc, d.first_seen_at desc limit 1;
    if not found then
        state := 'none';
        return;
    end if;
    v_key := coalesce(v_row.alias_of, v_row.key);

    -- All rows of its record; most have one. The condition on substr is explained in dedup_record_rows.
    if v_row.alias_of is null and not exists (
            select from dedup_ledger d
            where d.alias_of = v_key and d.first_seen_at = v_row.first_seen_at
              and substr(d.payload_sha256, 1, 7) = substr(v_row.payload_sha256, 1, 7)) then
        v_rows := array[v_row.ctid];
        closed := jsonb_build_array(v_row.whole);
    else
        v_rows := dedup_record_rows(v_row.whole);
        select array_agg(d.ctid), jsonb_agg(to_jsonb(d) order by d.alias_of nulls first, d.key) into v_rows, closed
        from dedup_ledger d
        where d.ctid = any(v_rows) and d.first_seen_at = v_row.first_seen_at
          and d.closed_at is not distinct from v_row.closed_at;
    end if;

    -- Is this a retry?
    select max(a.id) into action from dedup_action a
    where a.scope = p_scope and a.key = v_key and a.kind = 'reopen' and a.detail->>'outcome' = 'done'
      and (a.reason = p_reason or p_dry and v_row.closed_at is not null);

    if action is not null then
        state := case when v_row.closed_at is null then 'stale' else 'reopened' end;
    elsif v_row.closed_at is null and exists (
            select from dedup_position p
            where p.topic_id = v_row.origin_topic and p.partition = v_row.origin_partition and p.retired_at is null
              and (p.w_epoch, p.w_offset) <= (v_row.origin_epoch, v_row.origin_offset)) then
        state := 'uncommitted';
    elsif p_dry then
        state := 'open';
    else
        update dedup_ledger d set closed_at = v_now, closed_by = 'reopened'
        where d.ctid = any(v_rows) and d.first_seen_at = v_row.first_seen_at and d.closed_at is null;
        -- Also if another reason closed the rows: without its own event, a retry would end the next window.
        insert into dedup_action (actor, kind, scope, key, reason, detail)
        values (p_actor, 'reopen', p_scope, v_key, p_reason,
                jsonb_build_object('outcome', 'done',
                                   'firstSeenAt', v_row.first_seen_at, 'expiresAt', v_row.expires_at))
        returning id into action;
        state := 'reopened';
    end if;
end
$$;
