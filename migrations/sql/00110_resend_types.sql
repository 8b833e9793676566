-- +goose Up
-- functions: e93dcc08817b8252

-- No table stores these types, so they may change.

-- Names the rows of a key; see state.Row.
create type dedup_row_name as (scope text, key text);

-- A release or redrive while it is checked; see dedup_advance_resend.
create type dedup_request as (
    -- From state.Resend; see dedup_as_request.
    id             uuid,
    is_release     boolean,
    account        text,
    scope          text,        -- with key or matched, and first_seen_at: the row that held the copy
    key            text,
    matched        text,
    first_seen_at  timestamptz,
    expires_at     timestamptz,
    row_key        text,        -- the primary key of that row
    payload        bytea,
    topic          text,        -- the raw record
    topic_id       uuid,
    partition      integer,
    "offset"       bigint,
    expect_state   text,
    again          boolean,
    as_is          boolean,
    equal_file     boolean,
    repeats        uuid,
    registered_at  timestamptz,
    sent_at        timestamptz,
    to_topic_id    uuid,
    to_partition   integer,
    to_offset      bigint,

    -- From state.Document. All are null without one.
    document_scope text,
    flow           text,
    keys           text[],
    seconds        bigint,
    mode           text,
    canonical      bytea,
    document_kind  text,
    envelope       text,
    elsewhere      dedup_row_name[],
    observed       text[],
    document_date  text,
    sender         text,
    feed           text,
    source_name    text,
    reports_state  boolean,
    record_time    timestamptz,
    compared       jsonb,
    revised        boolean,

    -- The steps set the others.
    nth            integer,     -- its index in the page
    stored_state   text,        -- of its row in dedup_resend
    queued_at      timestamptz, -- while it is queued
    since          timestamptz, -- see dedup_find_windows

    -- The event of the held copy. All are null if it has none.
    place          tid,         -- also null if it is packed
    seen_at        timestamptz,
    item_state     text,
    decided_by     jsonb,       -- ledger.Author, who has set item_state
    reason         text,
    event_matched  text,

    -- Of a copy that is held with its neighbor.
    neighbor       boolean,
    shared         text,        -- the alias that has led it there
    own_row_at     timestamptz, -- when its own key got a row

    -- As in state.Held.
    how            text,
    delivered_at   timestamptz,
    change_back    boolean,
    compare        jsonb,
    caution        text,

    closes_as      text         -- the delivered record for which its open item is to be closed
);

-- state.OpenItem, state.ItemResult or state.ItemHash. The fields have their JSON names, as in the next two types.
create type dedup_item as (
    "topicId" uuid, topic text, partition integer, "offset" bigint, "seenAt" timestamptz,
    "hashRules" text, equals text, mode text, canonical text
);

-- state.ItemPair.
create type dedup_item_pair as (first dedup_item, later dedup_item, equal boolean);

-- state.ItemResults.
create type dedup_item_results as ("rulesAt" timestamptz, items dedup_item[], pairs dedup_item_pair[]);

-- What dedup_repeat_change reads of state.Decision.
create type dedup_skipped as ("topicId" uuid, partition integer);
create type dedup_adopted as ("from" jsonb, "to" text);
create type dedup_change as (kind text, place text, skipped jsonb, adopted jsonb, cancelled text);

-- Its parameter has another name now.
-- plan: nothing
drop function if exists dedup_advance_resend(jsonb, text);

-- It has more results now.
-- plan: nothing
drop function if exists dedup_event_sent(jsonb);
-- plan: nothing
drop function if exists dedup_completed_delivery(dedup_sighting);
