-- +goose Up
-- One row: the database and server that may write to the archive.
create table dedup_archive_owner (
    custody        bigint  not null default 0,
    one            boolean not null default true,
    custody_sha256 text    collate "C" not null default '',
    database_id    text    collate "C" not null default '',
    server_id      text    collate "C" not null default '',
    addresses      text[]  collate "C" not null default '{}',
    pending        text[]  collate "C" not null default '{}',
    constraint dedup_archive_owner_pkey primary key (one),
    constraint dedup_archive_owner_one check (one)
);

-- Tenants that were put on hold or erased.
create table dedup_tenant (
    erased_at    timestamptz,
    held         boolean not null default false,
    erasing      boolean not null default false,
    kept_archive boolean not null default false,
    tenant       text    collate "C" not null,
    constraint dedup_tenant_pkey primary key (tenant)
);

-- plan: locks dedup_archive ACCESS EXCLUSIVE
alter table dedup_archive
    add column retain_until timestamptz,
    add column expired boolean not null default false;

-- plan: nothing
-- +goose StatementBegin
-- Returns an ID that survives a restart and a failover, and differs in a database made
-- from a dump or a template: the cluster's system identifier and the OIDs of the database
-- and of dedup_meta. Where the control data is refused, the OIDs remain.
create or replace function dedup_database_1() returns text
language plpgsql stable
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_oids text := (select d.oid from pg_database d where d.datname = current_database()) || '/' || 'dedup_meta'::regclass::oid;
begin
    return (select c.system_identifier from pg_control_system() c) || '/' || v_oids;
exception when feature_not_supported or insufficient_privilege or undefined_function then
    return '/' || v_oids;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Trigger function: refuses the audit event that starts `dedup tenant erase` if the tenant
-- is on hold, or if it has archived files and this database is a copy. The command checks
-- both itself; the trigger stops release 0.2.0, which does not.
create or replace function dedup_erase_guard() returns trigger
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    if exists (select from dedup_tenant t where t.tenant = new.place and t.held) then
        raise exception 'the tenant % is on hold', new.place;
    end if;
    if exists (select from dedup_archive_owner o where o.database_id not in ('', dedup_database_1()))
       and exists (select from dedup_archive_file f where f.tenant = new.place) then
        raise exception 'this database is a copy, and the archive belongs to the original';
    end if;
    return new;
end
$$;
-- +goose StatementEnd

-- plan: nothing
revoke all on function dedup_erase_guard() from public;

-- An existing archive belongs to the database that is migrated.
-- plan: scans dedup_archive
insert into dedup_archive_owner (database_id)
select case when exists (select from dedup_archive) then dedup_database_1() else '' end;

-- plan: locks dedup_action SHARE ROW EXCLUSIVE
create trigger dedup_erase_guard before insert on dedup_action for each row
when (new.kind = 'tenant.erase' and new.detail->>'state' = 'begun') execute function dedup_erase_guard();
