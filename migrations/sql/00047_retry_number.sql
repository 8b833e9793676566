-- +goose Up

-- plan: nothing
-- +goose StatementBegin
-- Trigger function: an event that moves to another row loses the number that it had on the first.
create or replace function dedup_event_moved() returns trigger
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    new.retry_number := null;
    return new;
end
$$;
-- +goose StatementEnd

-- plan: locks dedup_sighting ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_sighting add column retry_number bigint;
    comment on column dedup_sighting.retry_number is 'the row''s retry_count with this copy; null if unknown';
    create trigger dedup_event_moved before update of row_key, row_first_seen_at on dedup_sighting
    for each row when ((old.row_key, old.row_first_seen_at) is distinct from (new.row_key, new.row_first_seen_at))
    execute function dedup_event_moved();
end
$$;
-- +goose StatementEnd
