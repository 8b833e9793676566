-- +goose Up
-- functions: 71242766a10c123a

-- See ledger.Document.Issued and ledger.Registration.Encloses.
-- plan: nothing
alter type dedup_line
    add attribute issued text collate "C",
    add attribute enclosed boolean;
