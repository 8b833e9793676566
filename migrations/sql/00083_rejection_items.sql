-- +goose Up
-- functions: 841f3281e92e0740

-- A rejected delivery has a review item. The rejection's receipt describes it, and these columns hold its state.
-- plan: locks dedup_decision ACCESS EXCLUSIVE
alter table dedup_decision add column item_state text collate "C", add column item_action bigint;

-- plan: scans dedup_decision
create index dedup_decision_open on dedup_decision ((doc#>>'{rejected,version}')) where item_state = 'open';

-- plan: scans dedup_decision
create index dedup_decision_record on dedup_decision
    (((doc#>>'{rejected,topic}')::uuid), ((doc#>>'{rejected,offset}')::bigint));
