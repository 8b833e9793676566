-- +goose Up

-- Rows from before this time may have the body hashes of release 0.3.0; see dedup_on_drift_2.
-- plan: locks dedup_meta ACCESS EXCLUSIVE
alter table dedup_meta add column hashes_revised_at timestamptz not null default now();
