-- +goose Up
-- functions: 5149aeb69a8145b2

-- See ledger.Document.Issued and ledger.Registration.Encloses.
-- plan: nothing
alter type dedup_line
    add attribute issued text collate "C",
    add attribute enclosed boolean;
