-- +goose Up

-- plan: locks dedup_sighting ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_sighting add column sender text collate "C";
    comment on column dedup_sighting.sender is 'of an INVALID without a key, if it is readable';
end
$$;
-- +goose StatementEnd
