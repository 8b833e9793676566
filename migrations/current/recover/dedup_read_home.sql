-- Describes whose installation this database is (installation.Home in Go).
--
--   p_addresses  JSON array: host:port/database at which the caller reaches it
--
-- The database is the ledger's home if it is the recorded one, on the recorded server
-- process or at a recorded address, and knows of no later takeover. A physical copy differs
-- from a failover only in its address. It also answers on a standby.
create or replace function dedup_read_home(p_addresses jsonb) returns jsonb
language sql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
    with server as (select case when pg_is_in_recovery() then '' else dedup_server() end as id, dedup_database() as database),
    facts as (
        select h.*, s.id, s.database, h.newest_generation > h.generation as outdated,
               h.database_id = '' or h.database_id = s.database and (p_addresses ?| h.addresses or h.server_id = s.id) as recorded,
               h.database_id = s.database and left(h.server_id, 8) <> left(s.id, 8) as promoted,
               s.id ~ '^[0-7]' as has_timeline -- otherwise a restart looks like a promotion
        from dedup_home h, server s),
    home as (select *, recorded and not (promoted and has_timeline) as unchanged from facts)
    select jsonb_build_object(
        'ledger', m.ledger_id, 'cache', coalesce(h.cache_id, m.ledger_id), 'addresses', h.addresses,
        'database', h.database, 'server', h.id, 'promoted', h.promoted, 'unchanged', h.unchanged,
        'generation', h.generation, 'newest', h.newest_generation, 'mark', h.beside_mark,
        'beside', h.beside, 'originals', h.originals, 'theirArchives', h.their_archives,
        'knownAddress', p_addresses ?| h.addresses and not h.outdated, 'here', h.recorded and not h.outdated,
        'renames', (
            select coalesce(jsonb_agg(jsonb_build_object('from', name, 'to', a.detail->>'to') order by a.id desc), '[]')
            from dedup_action a, jsonb_object_keys(case when jsonb_typeof(a.detail->'from') = 'object' then a.detail->'from' end) name
            where a.kind = 'adopt'),
        'topics', (
            select coalesce(jsonb_agg(t), '[]') from (
                select p.topic as name, p.topic_id as id, p.group_name as "group", p.retired_at is not null as retired,
                       coalesce(bool_or(p.retired_at <= h.copied_at), false) as original,
                       coalesce(array_agg(distinct o) filter (where o <> p.topic), '{}') as outputs
                from dedup_position p left join lateral jsonb_object_keys(p.outputs) o on true group by 1, 2, 3, 4) t))
    from dedup_meta m, home h
$$;
