-- +goose Up

-- One key of a record. An array of these starts with one element per record, in poll order
-- (nth = line), and ends with the aliases in line order. An alias repeats its record's fields.
-- An INVALID record has a reason, and no head, scope_nth, h, seconds or scope.
create type dedup_line_1 as (
    nth       integer,          -- index in the array
    line      integer,          -- index of the record
    head      integer,          -- first element with the same scope and key
    scope_nth integer,          -- index into the chunk's scopes
    h         bigint,           -- digest of scope and key
    bytes     bigint,           -- payload size
    "offset"  bigint,           -- for an API request, its order in the batch
    seconds   integer,          -- window
    epoch     integer,
    partition integer,
    topic     uuid,
    account   text collate "C", -- tenant:flow, for the hourly counts
    scope     text collate "C", -- ledger scope
    key       text collate "C",
    payload   bytea,            -- SHA-256
    mode      text collate "C", -- hash mode
    canonical bytea,            -- hash in that mode, unless it is raw
    source    text collate "C", -- sending service
    client    text collate "C",
    attempt   text collate "C",
    reason    text collate "C",
    alias_of  text collate "C"  -- the record's primary key, if this is an alias
);

-- How a chunk moves the position of one raw partition.
create type dedup_advance_1 as (
    topic      uuid,
    partition  integer,
    claim      uuid,    -- the session's fencing token
    seq        bigint,  -- expected sequence number
    d_epoch    integer, -- expected decided offset
    d_offset   bigint,
    new_epoch  integer, -- decided offset after the chunk
    new_offset bigint,
    w_epoch    integer, -- committed offset
    w_offset   bigint,
    min_epoch  integer, -- the partition's first record in the chunk
    min_offset bigint,
    outputs    text     -- end offsets of the outputs at the committed offset, as JSON
);

-- A number of records of one tenant:flow, and the size of their payloads.
create type dedup_total_1 as (account text collate "C", records bigint, bytes bigint);

-- A row of dedup_ledger as it was before the chunk.
create type dedup_row_1 as (
    nth           integer, -- the dedup_line_1 that found it
    place         tid,
    first_seen_at timestamptz,
    expires_at    timestamptz,
    retry_count   bigint,
    drift_count   bigint,
    gate          smallint,
    topic         uuid,
    partition     integer,
    epoch         integer,
    "offset"      bigint,
    client        text collate "C",
    attempt       text collate "C",
    payload       bytea,
    canonical     bytea,
    mode          text collate "C",
    key           text collate "C",
    alias_of      text collate "C"
);

-- A record that inserts no row, and what it is compared with.
create type dedup_match_1 as (
    line    integer,
    head    integer,         -- first line that has the same row; null for INVALID
    hit     integer,         -- index of the stored row; 0 if head inserts it
    matched text collate "C" -- the shared key, unless it is the primary key of both
);

-- A dedup_match_1 with its verdict.
create type dedup_verdict_1 as (
    line      integer,
    head      integer,
    hit       integer,
    adds      boolean,          -- it adds to the row's counters
    matched   text collate "C",
    fresh     boolean,          -- it is not a redelivery
    status    text collate "C", -- NEW if the row is its own
    reason    text collate "C",
    row_first timestamptz,      -- the row's first_seen_at
    row_key   text collate "C"  -- the row's key, unless it is the record's primary key
);

-- The original answer to a retried API attempt.
create type dedup_retry_1 as (
    line    integer,
    status  smallint, -- 1 NEW, 2 SEEN, 3 DRIFT
    reason  text collate "C",
    repeat  bigint,   -- its ordinal among the row's duplicates
    matched text collate "C",
    stored  dedup_row_1
);
