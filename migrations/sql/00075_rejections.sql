-- +goose Up
-- functions: e27a19c9af1cfe82

-- A rejection is an audit event with a receipt, as a reopen is.
-- plan: locks dedup_action SHARE ROW EXCLUSIVE
create trigger dedup_rejected after insert on dedup_action
for each row when (new.kind = 'reject') execute function dedup_decided();
