-- +goose Up
-- functions: 931532b11e041f46

-- A rejection is an audit event with a receipt, as a reopen is.
-- plan: locks dedup_action SHARE ROW EXCLUSIVE
create trigger dedup_rejected after insert on dedup_action
for each row when (new.kind = 'reject') execute function dedup_decided();
