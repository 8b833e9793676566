-- Returns the packed events of a key. Its ledger rows lead to them. It keeps the caller's plan_cache_mode, so that a
-- search opens only the months that it needs, and a registration plans once.
--
--   p_scopes      null for all
--   p_from, p_to  the first and last first_seen_at of those rows. A packed event is in the month of its row.
create or replace function dedup_packed_key(p_scopes text[], p_key text, p_from timestamptz, p_to timestamptz)
returns setof dedup_sighting
language plpgsql stable rows 2
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_from  constant timestamptz := date_trunc('month', p_from, 'UTC');
    v_until constant timestamptz :=
        (date_trunc('month', p_to at time zone 'UTC') + interval '1 month') at time zone 'UTC';
    r       record;
begin
    if p_scopes is null then
        p_scopes := array(select s.scope from dedup_scope s order by s.scope);
    end if;

    -- In a scope without packs, a key can have thousands of rows. Each OR keeps the planner from the index on the time.
    p_scopes := array(
        select x.scope from unnest(p_scopes) x (scope)
        where exists (select from dedup_pack p
                      where p.scope = x.scope and p.flow like '%'
                        and (p.seen_at > v_from or p.seen_at = v_from) and (p.seen_at < v_until or p.seen_at = v_from)
                      offset 0));
    if cardinality(p_scopes) = 0 then
        return;
    end if;

    for r in
        select distinct d.scope, d.h, d.first_seen_at, d.payload_sha256,
               date_trunc('month', d.first_seen_at at time zone 'UTC') as month
        from unnest(p_scopes) x (scope),
             lateral (select d.* from dedup_ledger d
                      where d.h = dedup_digest(x.scope, p_key) and d.first_seen_at between p_from and p_to offset 0) d
        where d.scope = x.scope and d.key = p_key and d.retry_count > 0
    loop
        return query
        select e.*
        from dedup_packs_with(dedup_term(r.payload_sha256, r.h, r.first_seen_at)::tsquery,
                              r.month at time zone 'UTC', (r.month + interval '1 month') at time zone 'UTC') p,
             dedup_pack_events(p, array_positions(p.keys::text[], p_key)) e
        where (e.scope, e.row_first_seen_at, e.payload_sha256) = (r.scope, r.first_seen_at, r.payload_sha256);
    end loop;
end
$$;
