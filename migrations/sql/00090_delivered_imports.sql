-- +goose Up
-- functions: 5b1d4603e3e2c424

-- The copy of an imported document looks for a rejection of its file.
-- plan: locks dedup_decision SHARE
-- plan: scans dedup_decision
create index dedup_decision_payload on dedup_decision ((doc#>>'{rejected,sha256}')) where kind = 'reject';
