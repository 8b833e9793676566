-- +goose Up

-- sent_by and feed are ledger.Document.Sender and Feed. A numbered document has neither.
-- plan: locks dedup_ledger, dedup_sighting ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_ledger add column sent_by text collate "C", add column feed text collate "C";
    alter table dedup_sighting add column sent_by text collate "C", add column feed text collate "C";
    create index dedup_ledger_feed on only dedup_ledger (feed, first_seen_at) where feed is not null;
    create index dedup_sighting_feed on only dedup_sighting (feed, seen_at) where feed is not null;
end
$$;
-- +goose StatementEnd

-- copy_key is ledger.Registration.CopyKey.
-- plan: nothing
alter type dedup_line_2
    add attribute sent_by text collate "C", add attribute feed text collate "C", add attribute copy_key text collate "C";
