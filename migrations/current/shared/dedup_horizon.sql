-- Returns an exclusive upper bound for first_seen_at in dedup_ledger, so that lookups
-- skip the empty months ahead. It is the end of p_at's month, or infinity if a clock that
-- was ahead has written beyond that. A writer calls it after taking its scope locks.
create or replace function dedup_horizon(p_at timestamptz) returns timestamptz
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = on
as $$
declare
    v_end constant timestamptz :=
        (date_trunc('month', p_at at time zone 'UTC') + interval '1 month') at time zone 'UTC';
begin
    if exists (select from dedup_ledger d where d.first_seen_at >= v_end) then
        return 'infinity';
    end if;
    return v_end;
end
$$;
