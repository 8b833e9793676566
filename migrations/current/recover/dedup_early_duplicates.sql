-- Finds the duplicates that another partition recovered before their original. Returns how many
-- each NEW output has, and how many of those are DRIFT, and moves their events from an alias to
-- the primary key. The parameters are those of dedup_learn.
--
-- The row must count them, because dedup_on_drift looks for a change back only after a DRIFT.
-- Recovery packs no events.
create or replace function dedup_early_duplicates(
    l_status text[], l_scope text[], l_key text[], l_first timestamptz[], k_line integer[], k_key text[],
    out retries bigint[], out drifts bigint[]
)
language plpgsql volatile
as $$
declare
    -- It skips the months before the rows; see dedup_equal_events, also for the OR.
    v_since constant timestamptz := least((select min(t) from unnest(l_first) t), now()) - interval '31 days';
    v       record;
begin
    retries := array_fill(0, array[coalesce(cardinality(l_status), 0)]);
    drifts := retries;
    for v in
        select k.line, k.key, e.place, e.seen_at, e.status
        from (select o.line::integer, o.key from unnest(l_key) with ordinality o (key, line)
              union
              select * from unnest(k_line, k_key)) k,
             lateral (select s.ctid as place, s.seen_at, s.status from dedup_sighting s -- as in dedup_row_events
                      where s.row_first_seen_at at time zone 'UTC' = l_first[k.line] at time zone 'UTC'
                        and hashtext(coalesce(s.row_key, s.key)) = hashtext(k.key)
                        and (s.scope, coalesce(s.row_key, s.key)) is not distinct from (l_scope[k.line], k.key)
                        and (s.seen_at > v_since or s.seen_at = v_since)
                      offset 0) e
        where l_status[k.line] = 'NEW' and e.status in ('SEEN', 'DRIFT')
    loop
        retries[v.line] := retries[v.line] + 1;
        drifts[v.line] := drifts[v.line] + (v.status = 'DRIFT')::integer;
        if v.key <> l_key[v.line] then
            update dedup_sighting s set row_key = nullif(l_key[v.line], s.key)
            where s.ctid = v.place and s.seen_at = v.seen_at;
        end if;
    end loop;
end
$$;
