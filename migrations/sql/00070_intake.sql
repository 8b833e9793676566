-- +goose Up
-- The split stage keeps the positions of intake partitions beside the filter's. It registers
-- nothing, so their two offsets are equal, and nobody waits for them after a restore.
-- plan: locks dedup_position ACCESS EXCLUSIVE
alter table dedup_position add column intake boolean not null default false;
