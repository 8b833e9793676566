-- +goose Up
-- functions: 5149aeb69a8145b2

-- A record's place in a topic; see state.Address.
create type dedup_address as (topic text, partition integer, "offset" bigint);
