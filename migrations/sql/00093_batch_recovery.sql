-- +goose Up
-- functions: a6283e03c7de7a24

-- One committed output, as dedup_learn_7 hands it to its steps. Its parameters describe the fields.
create type dedup_output_2 as (
    line          integer,
    topic         uuid,
    partition     integer,
    epoch         integer,
    "offset"      bigint,
    counted       boolean, -- it lies below the decided offset, so the ledger has counted it
    observed      boolean,
    h             bigint,
    bytes         bigint,
    first_seen_at timestamptz,
    expires_at    timestamptz,
    record_time   timestamptz,
    window_end    timestamptz,
    status        text,
    reason        text,
    account       text,
    source        text,
    scope         text,
    key           text,
    matched       text,
    payload       bytea,
    mode          text,
    canonical     bytea,
    document      text,
    aliases       text[],
    alias_h       bigint[]
);

-- One key of a NEW output, and so one row to restore.
create type dedup_output_key_1 as (
    line        integer,     -- of the output
    is_primary  boolean,
    by_window   boolean,     -- all rows that can overlap it are on the records' clock
    h           bigint,
    start       timestamptz, -- of its window on the records' clock
    reopened_at timestamptz,
    key         text
);

-- A SEEN, DRIFT or INVALID output with the primary row that it was compared with.
create type dedup_output_event_1 as (
    line        integer, -- of the output
    place       tid,     -- of the row; null without one
    ordinal     bigint,  -- among the row's duplicates; 0 without a row
    message_key text     -- the row's key; null for an INVALID or a record without a key
);
