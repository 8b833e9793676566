-- +goose Up
-- functions: 0ea016423545f137

-- A legal hold gets its receipt when it begins, because PostgreSQL keeps it even if the archive fails.
-- plan: locks dedup_action SHARE ROW EXCLUSIVE
create trigger dedup_hold_changed after insert on dedup_action
for each row when ((new.kind, new.detail->>'state') in (('tenant.hold', 'begun'), ('tenant.release', 'done')))
execute function dedup_decided();

-- plan: nothing
create function dedup_in_order() returns trigger language plpgsql as 'begin return new; end';

-- A repeated or imported decision keeps its time, from which its ID is made.
-- plan: nothing
create trigger dedup_in_order before insert on dedup_action
for each row when (new.kind in ('config.activate', 'feed.answer', 'tenant.hold', 'tenant.release', 'tenant.reinstate')
                   and not new.detail ?| '{fromReceipt,moved}')
execute function dedup_in_order();
