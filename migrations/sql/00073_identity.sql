-- +goose Up
-- functions: 505675328fc532da

-- Under preset: hub a numbered document is its own key. Both columns are null for any other message.
-- A part of a split file has the first 8 bytes of that file's SHA-256 in file_hash.
-- plan: locks dedup_ledger, dedup_sighting ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_ledger add column document_kind text collate "C", add column envelope text collate "C", add column file_hash bytea;
    alter table dedup_sighting add column document_kind text collate "C", add column envelope text collate "C", add column file_hash bytea;
    create index dedup_ledger_envelope on only dedup_ledger (envelope) where envelope is not null;
    create index dedup_sighting_envelope on only dedup_sighting (envelope) where envelope is not null;
    create index dedup_ledger_file on only dedup_ledger (file_hash) where file_hash is not null;
    create index dedup_sighting_file on only dedup_sighting (file_hash) where file_hash is not null;
end
$$;
-- +goose StatementEnd
