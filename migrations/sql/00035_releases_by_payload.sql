-- +goose Up

-- A release looks for earlier releases of its payload.
-- plan: locks dedup_resend SHARE
-- plan: scans dedup_resend
create index dedup_resend_payload on dedup_resend ((doc->>'sha256'));
