-- +goose Up

-- A dismissal gets a receipt, so that it survives a restore.
-- plan: locks dedup_action SHARE ROW EXCLUSIVE
create trigger dedup_dismissed after insert on dedup_action
for each row when (new.kind = 'dismiss') execute function dedup_decided();
