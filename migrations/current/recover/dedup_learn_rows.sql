-- A step of dedup_learn: restores the rows of the NEW outputs, one for each key. Returns the lines
-- of those whose rows the ledger has already.
--
--   p_retries, p_drifts  per line: its duplicates that were recovered before it
create or replace function dedup_learn_rows(
    p_now timestamptz, p_outputs dedup_output[], p_retries bigint[], p_drifts bigint[]
) returns integer[]
language plpgsql volatile
as $$
declare
    v_keys   constant dedup_output_key[] := dedup_learn_keys(p_outputs);
    v_stored bigint[];
    v_known  integer[] := '{}';
    v_taken  bigint[];
    turn     record;
begin
    if cardinality(v_keys) = 0 then
        return v_known;
    end if;

    v_stored := dedup_learn_digests(p_now, p_outputs, v_keys);
    if cardinality(v_stored) > 0 then
        v_known := dedup_learn_known(p_outputs, v_stored);
    end if;

    -- A key can be NEW twice in a batch, as after its window's end. The second row may displace
    -- the first, so it waits for the next turn. Usually there is only one.
    for turn in
        select array_agg(x.k order by x.n) as keys,
               array_agg(x.k) filter (where x.nth > 1 or (x.k).h in (select unnest(v_stored))) as contested
        from (select v_keys[n] as k, n, row_number() over (partition by v_keys[n].h order by n) as nth
              from generate_subscripts(v_keys, 1) n
              where v_keys[n].line not in (select unnest(v_known))) x
        group by x.nth
        order by x.nth
    loop
        if turn.contested is not null then
            v_taken := dedup_learn_taken(p_outputs, turn.contested);
            turn.keys := array(select k from unnest(turn.keys) k where k.h <> all(v_taken));
            perform dedup_displace(
                p_now, p_outputs, array(select k from unnest(turn.contested) k where k.h <> all(v_taken)));
        end if;
        perform dedup_learn_insert_rows(p_now, p_outputs, turn.keys, p_retries, p_drifts);
    end loop;

    return v_known;
end
$$;
