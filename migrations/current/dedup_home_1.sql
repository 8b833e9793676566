-- Describes whose installation this database is (installation.Home in Go).
--
--   p_addresses  JSON array: host:port/database at which the caller reaches it
--
-- The database is the ledger's home if it is the recorded one, on the recorded server
-- process or at a recorded address. A physical copy differs from a failover only in that.
create or replace function dedup_home_1(p_addresses jsonb) returns jsonb
language sql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
    select jsonb_build_object(
        'ledger', m.ledger_id, 'cache', coalesce(h.cache_id, m.ledger_id), 'addresses', h.addresses, 'beside', h.beside,
        'originals', h.originals, 'theirArchives', h.their_archives, 'knownAddress', p_addresses ?| h.addresses,
        'here', case when h.database_id = '' then true
                     when h.database_id <> dedup_database_1() then false
                     when p_addresses ?| h.addresses then true
                     else h.server_id = dedup_server_1() end,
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
    from dedup_meta m, dedup_home h
$$;
