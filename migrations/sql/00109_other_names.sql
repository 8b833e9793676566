-- +goose Up
-- functions: 0cdf88bdd7825438

-- See ledger.Document.Issued and ledger.Registration.Encloses.
-- plan: nothing
alter type dedup_line
    add attribute issued text collate "C",
    add attribute enclosed boolean;
