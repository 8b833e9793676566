-- +goose Up
-- functions: d0242f7a615f0ac6

-- The answer for a feed is a decision with a receipt.
-- plan: locks dedup_action SHARE ROW EXCLUSIVE
create trigger dedup_answered after insert on dedup_action
for each row when (new.kind = 'feed.answer') execute function dedup_decided();

-- plan: locks dedup_decision SHARE
-- plan: scans dedup_decision
create index dedup_decision_answer on dedup_decision ((doc->>'key')) where doc->>'key' like 'feed:%';

-- A file that is uploaded again looks for a rejected delivery with its contents.
-- plan: scans dedup_decision
create index dedup_decision_file on dedup_decision (decode(doc#>>'{rejected,version}', 'hex'))
    where doc->>'key' like 'file:%' and doc ? 'rejected';
