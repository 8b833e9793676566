-- Returns those of the digests p_h, of keys in the ledger scopes p_scopes, that have
-- several rows in the period for which dedup_retries keeps answers. The attempt of an
-- earlier row is still owed its NEW, so Redis must not answer named attempts of such a key.
--
-- It runs after a registration, in the same statement. Being volatile, it takes a new
-- snapshot under the scope lock and sees the inserted rows.
create or replace function dedup_reused(p_scopes text[], p_h bigint[]) returns bigint[]
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_from timestamptz;
    v_end  constant timestamptz := dedup_horizon(now());
begin
    select now() - greatest(make_interval(secs => max(s.max_window)), interval '14 days') - interval '1 hour'
    into v_from
    from dedup_scope s where s.scope = any(p_scopes);

    return array(
        select x.h
        from (select unnest(p_h) h) x,
             lateral (select from dedup_ledger d
                      where d.h = x.h and d.first_seen_at >= v_from and d.first_seen_at < v_end
                      offset 1 limit 1) second_row);
end
$$;
