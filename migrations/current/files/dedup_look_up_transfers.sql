-- Returns the lines whose transport ID leads to a live file; see ledger.ByTransfer.
create or replace function dedup_look_up_transfers(l_line integer[], l_scope text[], l_flow text[], l_id text[])
returns setof integer
language plpgsql stable
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_window constant interval := (
        select make_interval(hours => 1, secs => max(s.max_window)) from dedup_scope s where s.scope = any(l_scope));
begin
    return query
    select x.line
    from unnest(l_line, l_scope, l_flow, l_id) x (line, scope, flow, id)
    -- IS TRUE makes it a hashed subplan, so the indexes are read once for all lines.
    where ((x.scope, x.flow, x.id) in (
        select t.scope, t.flow, t.id
        from dedup_transfers(l_id, now() - v_window, now() + interval '1 hour') t,
             lateral (select from dedup_ledger d
                      where d.ctid = any(dedup_places(t.scope, t.row_key, t.row_first, null))
                        and d.first_seen_at = t.row_first and d.closed_at is null and d.expires_at > now()
                      limit 1) live)) is true;
end
$$;
