-- +goose Up

-- Sums of dedup_sighting, so that the partners page and the list of loops need not read
-- every event. ledger/cold/eventsums.go writes them.
-- plan: nothing
create table dedup_sum_day (
    day       timestamptz primary key,
    summed_to timestamptz not null,
    hourly    boolean     not null,
    begun_at  timestamptz not null default now()
);

-- plan: nothing
create table dedup_sum_partner (
    day          timestamptz not null references dedup_sum_day on delete cascade,
    hourly       boolean     not null,
    start        timestamptz not null,
    resends      bigint      not null,
    drifts       bigint      not null,
    dead_letters bigint      not null,
    tenant       text collate "C" not null,
    flow         text collate "C" not null,
    partner      text collate "C" not null,
    primary key (day, hourly, start, tenant, partner, flow)
);

-- plan: nothing
create table dedup_sum_key (
    day               timestamptz not null references dedup_sum_day on delete cascade,
    row_first_seen_at timestamptz not null,
    events            bigint      not null,
    scope             text collate "C" not null,
    key               text collate "C" not null,
    primary key (day, scope, key, row_first_seen_at)
);

-- plan: nothing
create table dedup_sum_change (
    day      timestamptz not null,
    xact     xid8        not null,
    earliest timestamptz not null,
    primary key (day, xact)
);

-- plan: nothing
-- +goose StatementBegin
-- Trigger function: notes that a past event was added, changed or deleted, so that the sums
-- of its day are ignored and computed again. Each transaction writes rows of its own, so it
-- waits for no other. Runs with the owner's privileges.
create or replace function dedup_event_changed() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
begin
    insert into public.dedup_sum_change as c (day, xact, earliest)
    select date_trunc('day', t, 'UTC'), pg_current_xact_id(), min(t)
    from unnest(array[old.seen_at, new.seen_at]) t where t is not null group by 1
    on conflict (day, xact) do update set earliest = excluded.earliest where excluded.earliest < c.earliest;
    return null;
end
$$;
-- +goose StatementEnd

-- plan: nothing
revoke all on function dedup_event_changed() from public;

-- A registration dates its events after its own start, so it fires neither trigger.
-- plan: locks dedup_sighting SHARE ROW EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    create trigger dedup_event_late after insert on dedup_sighting
    for each row when (new.seen_at < statement_timestamp() - interval '3 seconds') execute function dedup_event_changed();
    create trigger dedup_event_changed after delete or update of seen_at, scope, key, flow, status, row_key, row_first_seen_at on dedup_sighting
    for each row execute function dedup_event_changed();
end
$$;
-- +goose StatementEnd
