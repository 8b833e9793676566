-- Takes the scope locks: one writer per ledger scope from here to the commit.
--
--   p_gate     the caller's ingress; dedup_gate_any neither checks nor sets a scope's ingress
--   p_scopes   ledger scopes, distinct and sorted by byte
--   p_entry    per scope: 'both' if either ingress may write to it
--   p_windows  per scope: the longest window about to be inserted on the ledger's clock, in seconds
--   refused    indexes of the scopes that belong to the other ingress; the caller must stop
--   windows    per scope: how far back a lookup must go, in seconds
--
-- Raises DL001, serialization_failure (retry) and invalid_parameter_value.
create or replace function dedup_lock_scopes(
    p_gate smallint, p_scopes text[], p_entry text[], p_windows integer[], out refused integer[], out windows integer[]
)
language plpgsql volatile
as $$
declare
    v_gate   constant smallint := nullif(p_gate, dedup_gate_any());
    v_locked text[];
    v_gates  smallint[];
    v_timed  boolean[]; -- per scope: ledger_until is set
begin
    -- An older snapshot would hide the previous lock holder's rows: one key would be NEW twice.
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'registration works under read committed only, not %', current_setting('transaction_isolation')
            using errcode = 'DL001';
    end if;

    -- A refusal neither waits for a lock nor creates a scope.
    v_gates := array(select s.gate from dedup_scope s where s.scope = any(p_scopes));
    if v_gate <> any(v_gates) then
        refused := array(select i from generate_subscripts(p_scopes, 1) i
                         where p_entry[i] is distinct from 'both'
                           and v_gate <> (select s.gate from dedup_scope s where s.scope = p_scopes[i]));
        if cardinality(refused) > 0 then
            return;
        end if;
    end if;

    -- Insert missing scopes before locking. Otherwise a call that holds "b" and inserts
    -- "a" deadlocks with one that inserted "a" and waits for "b".
    if cardinality(v_gates) < cardinality(p_scopes) then
        insert into dedup_scope (scope, gate)
        select s, v_gate from unnest(p_scopes) s order by s collate "C"
        on conflict do nothing;
    end if;

    select array_agg(x.scope::text), array_agg(x.gate), array_agg(x.max_window), array_agg(x.ledger_until is not null)
    into v_locked, v_gates, windows, v_timed
    from (select s.scope, s.gate, s.max_window, s.ledger_until from dedup_scope s
          where s.scope = any(p_scopes) order by s.scope
          for no key update /* the scope lock */) x;
    if coalesce(cardinality(v_locked), 0) < cardinality(p_scopes) then
        raise exception 'a scope vanished before it was locked' using errcode = 'serialization_failure';
    end if;
    if v_locked <> p_scopes then
        raise exception 'the scopes are not distinct and sorted' using errcode = 'invalid_parameter_value';
    end if;

    -- The other ingress may have taken a scope between the check and the lock.
    if v_gate <> any(v_gates) then
        refused := array(select i from generate_subscripts(p_scopes, 1) i
                         where p_entry[i] is distinct from 'both' and v_gate <> v_gates[i]);
        if cardinality(refused) > 0 then
            return;
        end if;
    end if;

    -- Raise max_window before the insert, or later lookups would miss the longer row. Likewise
    -- reset ledger_until; see dedup_record_clock.
    for i in 1 .. cardinality(p_scopes) loop
        if p_windows[i] > windows[i]                      -- a longer window
           or (v_gates[i] is null and v_gate is not null) -- the scope's first ingress
           or (v_timed[i] and p_windows[i] > 0)           -- a row on the ledger's clock again
        then
            windows[i] := greatest(windows[i], p_windows[i]);
            update dedup_scope s set max_window = windows[i], gate = coalesce(s.gate, v_gate), ledger_until = null
            where s.scope = p_scopes[i];
        end if;
    end loop;
end
$$;
