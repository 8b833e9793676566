-- +goose Up
-- functions: 6ba389c0b2dcf787

-- source_name is ledger.Document.Name. A search scans the ledger anyway, but only those events that have a name.
-- plan: locks dedup_ledger, dedup_sighting ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_ledger add column source_name text collate "C";
    alter table dedup_sighting add column source_name text collate "C";
    create index dedup_sighting_named on only dedup_sighting (seen_at) where source_name is not null;
end
$$;
-- +goose StatementEnd
