-- +goose Up

-- Processes use the activated flows, so they no longer note their own.
-- plan: locks dedup_flows ACCESS EXCLUSIVE
drop table dedup_flows;

-- plan: locks dedup_process ACCESS EXCLUSIVE
drop table dedup_process;
