-- A step of dedup_learn_rows: returns the digests of the keys that may have their own row or a conflicting
-- one. Nearly all keys of a recovery have neither, and need no other lookup.
create or replace function dedup_learn_digests(
    p_now timestamptz, p_outputs dedup_output[], p_keys dedup_output_key[]
) returns bigint[]
language plpgsql volatile
as $$
declare
    v_scopes  text[];
    v_keys    text[];
    v_digests bigint[];
    v_from    timestamptz;
    v_found   bigint[] := '{}';
begin
    select array_agg(p_outputs[k.line].scope), array_agg(k.key), array_agg(k.h), least(min(k.start), p_now)
    into v_scopes, v_keys, v_digests, v_from
    from unnest(p_keys) k
    where not k.by_window;

    if v_digests is not null then
        -- The window of an older row had ended before any of these began. The margin is that of dedup_live_rows.
        select v_from - make_interval(secs => max(s.max_window)) - interval '1 hour' into v_from
        from dedup_scope s where s.scope = any(v_scopes);
        v_found := dedup_candidates(v_scopes, v_keys, v_digests, v_from, dedup_horizon(p_now));
    end if;
    if cardinality(v_digests) = cardinality(p_keys) then
        return v_found;
    end if;

    -- The index of windows skips a key's earlier rows, of which there can be thousands.
    return v_found || array(
        select k.h from unnest(p_keys) k
        where k.by_window and exists (
            select from dedup_ledger d
            where d.h + 0 = k.h and d.window_end >= least(k.start, p_outputs[k.line].window_end)
            offset 0));
end
$$;
