-- +goose Up
-- functions: 1d8bec9b2d8d8f88

-- One key of a record. A chunk has a line for each record, and then one for each alias. Unlike dedup_line_1,
-- this type can grow; see "Add a fact to the record" in current/README.md.
create type dedup_line_2 as (
    nth            integer,          -- index in the array
    line           integer,          -- index of the record's own line
    head           integer,          -- first line with the same scope and key; null if the record gets no row
    scope_nth      integer,          -- index into the chunk's scopes
    h              bigint,           -- digest of scope and key
    bytes          bigint,           -- payload size
    "offset"       bigint,           -- for an API request, its order in the batch
    seconds        integer,          -- window
    epoch          integer,
    partition      integer,
    topic          uuid,
    account        text collate "C", -- tenant:flow, for the hourly counts
    scope          text collate "C", -- ledger scope
    key            text collate "C",
    payload        bytea,            -- SHA-256
    mode           text collate "C", -- hash mode
    canonical      bytea,            -- hash in that mode, unless it is raw
    source         text collate "C", -- sending service
    client         text collate "C",
    attempt        text collate "C",
    reason         text collate "C", -- why the record gets no row
    alias_of       text collate "C", -- the record's primary key, if this is an alias

    -- As in ledger.Document. The line of an alias has only the kind.
    kind           text collate "C", -- such as original or change; null unless the document is its own key
    envelope       text collate "C", -- key of the transmission
    number         text collate "C", -- other numbers that searches find
    file           text collate "C", -- of a part: the first 16 hex digits of its file's SHA-256
    observed_flows text collate "C", -- the tenant's channels in observe mode, separated by spaces
    source_name    text collate "C", -- file name and Message-ID

    sender         text collate "C", -- of a record without a key
    record_time    timestamptz,      -- the record's timestamp, or an imported file's time; null if unknown

    -- The flow's settings. None is null.
    record_clock   boolean,          -- window_clock: record
    observed       boolean,          -- it goes to clean whatever its verdict
    hash_revised   boolean,          -- release 0.3.0 may have hashed it otherwise
    on_drift       text collate "C"  -- review, drop or pass; or declared or report, as in ledger.OnDrift
);
