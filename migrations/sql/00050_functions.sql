-- +goose Up
-- functions: dc327e0137635c1c

-- `dedup migrate up` installs migrations/current after the last migration, in a transaction of
-- its own. This column holds the schema version of the program that last did so.
-- plan: locks dedup_meta ACCESS EXCLUSIVE
alter table dedup_meta add column functions_version bigint not null default 49;
