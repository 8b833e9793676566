-- +goose Up
-- functions: fbe790ad7cc7ae78

-- A rejection is an audit event with a receipt, as a reopen is.
-- plan: locks dedup_action SHARE ROW EXCLUSIVE
create trigger dedup_rejected after insert on dedup_action
for each row when (new.kind = 'reject') execute function dedup_decided();
