-- +goose Up
-- The registration of one chunk: one call, one statement, autocommit, so that
-- no lock is ever held while PostgreSQL waits for a client. It is long because
-- it is straight: each step needs what the one before found, and a function
-- called per chunk costs more than most steps.
--
-- SQLSTATEs of our own: DL001 called under another isolation level, DL002 the
-- position is not what the session left (claim, timeline, seq, D).

-- A live row that a head (the first line of its key in the chunk) has met.
create type dedup_hit_1 as (
    line             integer,
    ctid             tid,
    first_seen_at    timestamptz,
    expires_at       timestamptz,
    retry_count      bigint,
    drift_count      bigint,
    gate             smallint,
    topic            uuid,
    partition        integer,
    epoch            integer,
    "offset"         bigint,
    client           text,
    attempt          text,
    payload_sha256   bytea,
    canonical_sha256 bytea,
    hash_mode        text
);

-- A line that is no plain NEW: it met a row, or is a copy of an earlier line,
-- or is INVALID.
create type dedup_repeat_1 as (
    line    integer,
    head    integer,  -- null: INVALID
    hit     integer,  -- index of the row met; 0: the head makes it in this call
    fresh   boolean,  -- at or above the old D: not counted before
    adds    boolean,  -- adds to the row's counters
    status  text,     -- NEW: the row's origin is its own
    reason  text
);
