-- +goose Up
-- functions: e83636c9ff12d56c

-- The copy of an imported document looks for a rejection of its file.
-- plan: locks dedup_decision SHARE
-- plan: scans dedup_decision
create index dedup_decision_payload on dedup_decision ((doc#>>'{rejected,sha256}')) where kind = 'reject';
