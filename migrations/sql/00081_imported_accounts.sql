-- +goose Up
-- functions: 5e86e6636a5fb2b3

-- ledger.Document.Accounts. Only an imported document has it, because no topic has that document's payload.
-- plan: locks dedup_ledger, dedup_sighting ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_ledger add column accounts_hash text collate "C";
    alter table dedup_sighting add column accounts_hash text collate "C";
end
$$;
-- +goose StatementEnd

-- plan: nothing
alter type dedup_line_2 add attribute accounts_hash text collate "C";
