-- +goose Up

-- What operators did, for the report. Its rows outlast a purge and the archive, like dedup_hour's.
--   released, dismissed, equal  review items that were closed so, by the hour of their message
--   release, redrive, replay    records that were sent, by the hour of sending
create table dedup_handled (
    hour    timestamptz not null,
    count   bigint      not null,
    scope   text collate "C" not null,
    kind    text collate "C" not null,
    receipt text collate "C" -- of one transaction of a replay
);
create index dedup_handled_scope on dedup_handled (scope, hour);
create unique index dedup_handled_receipt on dedup_handled (receipt, scope) where receipt is not null;
alter table dedup_handled replica identity full;

-- Past days whose hourly counts have changed. Each transaction writes rows of its own.
create table dedup_day_change (
    day  timestamptz not null,
    xact xid8        not null default pg_current_xact_id(),
    primary key (day, xact)
);

-- +goose StatementBegin
create function dedup_event_recounted() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_scope constant text := split_part(new.scope, ':', 1) || ':' || new.flow;
    v_hour  constant timestamptz := date_trunc('hour', new.seen_at, 'UTC');
begin
    insert into dedup_handled (scope, hour, kind, count)
    select v_scope, v_hour, x.kind, sum(x.n)
    from (values (old.status, coalesce(old.delivered_as, old.state), -1), (new.status, coalesce(new.delivered_as, new.state), 1)) x (status, kind, n)
    where x.status = 'DRIFT' and x.kind in ('released', 'dismissed', 'equal') group by x.kind having sum(x.n) <> 0;
    return null;
end
$$;
-- +goose StatementEnd

-- +goose StatementBegin
create function dedup_hours_deleted() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
begin
    insert into dedup_day_change (day) select distinct date_trunc('day', d.hour, 'UTC') from deleted d on conflict do nothing;
    return null;
end
$$;
-- +goose StatementEnd

-- dedup_sighting_any_key finds a key's events in all tenants. own_number is ledger.Document.Number.
-- plan: locks dedup_sighting ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_sighting add column own_number text collate "C";
    create trigger dedup_event_recounted after update of status, reason, state, delivered_as on dedup_sighting
    for each row execute function dedup_event_recounted();
    create trigger dedup_reason_changed after update of reason on dedup_sighting
    for each row when (old.reason is distinct from new.reason) execute function dedup_event_changed();
    create index dedup_sighting_any_key on only dedup_sighting (hashtext(key));
end
$$;
-- +goose StatementEnd

-- These are parts of count. They have no default: a row of an older release keeps null, which means unknown.
-- plan: locks dedup_hour ACCESS EXCLUSIVE
alter table dedup_hour add column versions bigint, add column repeats bigint, add column observed bigint, add column requests bigint,
    add column whole_day boolean;

-- plan: nothing
create trigger dedup_hours_deleted after delete on dedup_hour referencing old table as deleted
for each statement execute function dedup_hours_deleted();

-- The condition is always true. Only a statement that repeats it can use this index or dedup_day_time,
-- so a lookup of one scope never reads the rows of all.
-- A table above 8 MB gets this index afterwards, by CREATE INDEX CONCURRENTLY, which blocks no registration.
-- plan: scans dedup_hour
-- +goose StatementBegin
do $$
begin
    if pg_relation_size('dedup_hour') <= 8 << 20 then
        create index dedup_hour_time on dedup_hour (hour) where status like '%';
    end if;
end
$$;
-- +goose StatementEnd

-- plan: locks dedup_day ACCESS EXCLUSIVE
alter table dedup_day add column versions bigint, add column repeats bigint, add column unknown bigint;

-- plan: scans dedup_day
create index dedup_day_time on dedup_day (day) where status like '%';

-- An older release advances only summed_to, which shows that its sums lack the new columns.
-- plan: locks dedup_sum_day ACCESS EXCLUSIVE
alter table dedup_sum_day add column outcomes_to timestamptz;

-- plan: locks dedup_sum_partner ACCESS EXCLUSIVE
alter table dedup_sum_partner add column versions bigint not null default 0, add column repeats bigint not null default 0;

-- One row: the hour before which dedup_merge_hours_1 has nothing left to do.
create table dedup_merged (
    merged_to timestamptz primary key
);
insert into dedup_merged values ('-infinity');
