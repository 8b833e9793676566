-- +goose Up

-- plan: nothing
create table dedup_home (
    copied_at      timestamptz,
    cache_id       uuid,
    one            boolean not null default true,
    beside         boolean not null default false,
    database_id    text    collate "C" not null default '',
    server_id      text    collate "C" not null default '',
    addresses      text[]  collate "C" not null default '{}',
    archives       text[]  collate "C" not null default '{}',
    originals      uuid[]  not null default '{}',
    their_archives text[]  collate "C" not null default '{}',
    constraint dedup_home_pkey primary key (one),
    constraint dedup_home_one check (one)
);
comment on table dedup_home is 'the database that may act for this ledger ID; a copy or a restore finds another one here';
comment on column dedup_home.database_id is 'dedup_database_1() of the home; empty until the ledger is used';
comment on column dedup_home.addresses is 'host:port/database at which filters and API servers reached the home';
comment on column dedup_home.archives is 'the archives in their settings';
comment on column dedup_home.cache_id is 'replaces the ledger ID in Redis keys';
comment on column dedup_home.beside is 'a filter found the original at work';
comment on column dedup_home.originals is 'the ledger IDs that this database had before `dedup copy declare`';

-- A used ledger is at home here, unless its filters last ran on another server: this may
-- be a copy on which the upgrade is rehearsed. The first filter then decides.
-- plan: scans dedup_meta, dedup_position
insert into dedup_home (database_id, server_id)
select case when m.fingerprint is null then '' when p.here is false then 'unknown' else dedup_database_1() end,
       case when m.fingerprint is null then '' else dedup_server_1() end
from dedup_meta m, (select bool_or(known_by = dedup_server_1()) here from dedup_position where known_by <> '' and retired_at is null) p;

-- plan: locks dedup_tenant ACCESS EXCLUSIVE
alter table dedup_tenant add column holds text[] collate "C" not null default '{}';
-- plan: nothing
comment on column dedup_tenant.holds is 'names of the legal holds; they count only while held is true';

-- Earlier releases kept one flag. Each hold since the last release gets its reason as its name.
-- plan: scans dedup_action
insert into dedup_tenant as t (tenant, holds)
select place, array_agg(distinct reason) from (
    select place, reason, kind, id, max(id) filter (where kind = 'tenant.release' and detail->>'state' = 'done') over (partition by place) released
    from dedup_action where kind in ('tenant.hold', 'tenant.release')) a
where kind = 'tenant.hold' and id > coalesce(released, 0) group by place
on conflict (tenant) do update set holds = excluded.holds where t.held;

-- plan: locks dedup_action SHARE ROW EXCLUSIVE
create trigger dedup_reinstated after insert on dedup_action
for each row when (new.kind = 'tenant.reinstate') execute function dedup_decided();
