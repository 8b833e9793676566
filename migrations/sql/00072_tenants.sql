-- +goose Up

-- The open items of all months in one table, so that a new message or a tenant's oldest item costs one probe.
-- plan: nothing
create table dedup_waiting (
    seen_at timestamptz not null,
    tenant  text collate "C" not null,
    hash    bytea,
    drift   boolean not null
);
-- plan: nothing
create index dedup_waiting_hash on dedup_waiting (tenant, drift, hash, seen_at);
-- The condition is always true. It keeps a lookup by hash from using this index.
-- plan: nothing
create index dedup_waiting_time on dedup_waiting (tenant, seen_at) where tenant like '%';
-- plan: nothing
alter table dedup_waiting replica identity full;

-- plan: nothing
-- +goose StatementBegin
-- Trigger function: keeps one row in dedup_waiting for each open item. Runs with the owner's privileges.
create function dedup_item_changed() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
as $$
begin
    if old.state = 'open' then
        -- Items can have equal rows, of which each transaction takes another.
        delete from dedup_waiting d where d.ctid = (
            select w.ctid from dedup_waiting w
            where (w.tenant, w.drift, w.hash, w.seen_at) = (split_part(old.scope, ':', 1), old.status = 'DRIFT', coalesce(old.canonical_sha256, old.payload_sha256), old.seen_at)
            limit 1 for update skip locked);
    end if;
    if new.state = 'open' then
        insert into dedup_waiting values (new.seen_at, split_part(new.scope, ':', 1), coalesce(new.canonical_sha256, new.payload_sha256), new.status = 'DRIFT');
    end if;
    return null;
end
$$;
-- +goose StatementEnd

-- It reads only the open items, by their index.
-- plan: locks dedup_sighting SHARE ROW EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    create trigger dedup_item_opened after insert on dedup_sighting
    for each row when (new.state = 'open') execute function dedup_item_changed();
    create trigger dedup_item_changed after update on dedup_sighting
    for each row when ('open' in (old.state, new.state)) execute function dedup_item_changed();
    create trigger dedup_item_deleted after delete on dedup_sighting
    for each row when (old.state = 'open') execute function dedup_item_changed();
    set local enable_seqscan = off;
    insert into dedup_waiting
    select seen_at, split_part(scope, ':', 1), coalesce(canonical_sha256, payload_sha256), status = 'DRIFT' from dedup_sighting where state = 'open';
end
$$;
-- +goose StatementEnd
