-- +goose Up
-- functions: bd149ec698c6add4

-- While it equals claim, the group no longer consumes the partition. So a filter of any release
-- that starts the partition ends the mark.
-- plan: locks dedup_position ACCESS EXCLUSIVE
alter table dedup_position add column removed_claim uuid;
