-- +goose Up

-- A hash index walks all entries of a value on each insert, which is quadratic when many
-- keys share one payload. This B-tree replaces it. Seven bytes fill the smallest index tuple.
--
-- ON ONLY builds nothing. After the migrations, `dedup migrate up` scans each month with
-- CREATE INDEX CONCURRENTLY while registrations go on, and attaches the result. It then
-- drops dedup_ledger_payload, which briefly takes ACCESS EXCLUSIVE on dedup_ledger.
-- plan: locks dedup_ledger SHARE
create index dedup_ledger_payload_head on only dedup_ledger (substr(payload_sha256, 1, 7));
