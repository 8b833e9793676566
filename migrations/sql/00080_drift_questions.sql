-- +goose Up
-- functions: 7f5867848a91f949

-- The steps of dedup_on_drift_4 exchange these types. No program sees them, so they may grow.

-- What is known about a record's payload before any line of its chunk is decided; see dedup_drift_facts_1.
create type dedup_facts_1 as (
    nth             integer,     -- index of its verdict
    head            integer,     -- as in that verdict

    -- Among the chunk's lines of the same row:
    hash_ids        integer[],   -- two numbers: one for its bytes, then one for its version
    version_again   boolean,     -- an earlier line has the version
    bytes_again     boolean,     -- an earlier line has the very bytes
    envelope_again  boolean,     -- an earlier line has the version in the same envelope

    -- About the stored events with an equal payload; see dedup_equal_copies_1.
    own             boolean,
    decided_as      text,
    observed_first  boolean,
    same_envelope   boolean,
    item_at         timestamptz,
    open_item_at    timestamptz,
    bytes_in_review boolean,

    -- About the stored deliveries:
    delivered       boolean,     -- an equal payload went to clean from another record
    replaced_at     timestamptz, -- for a document under its own key: dedup_reverts_1
    release_modes   text[],      -- the hash modes of the message's releases; null for a SEEN

    other_document  boolean,     -- see dedup_other_documents_1
    aliases         text         -- of such a record, separated by spaces
);

-- What a chunk's earlier lines have decided for one ledger row. It is not stored yet. A field is null while it is empty.
--
-- It names payloads by their hash_ids, because PL/pgSQL copies a value that passes through a function.
create type dedup_pending_1 as (
    head         integer,   -- the row, as in dedup_verdict_1
    lines        integer[], -- the lines that go to clean
    delivered    integer[], -- their payloads
    enforced     integer[], -- those of them that are not observed, while another channel is
    last_line    integer,   -- the last line that delivers a version of the row's document
    kinds        text,      -- the kinds of all such lines, separated by spaces
    in_review    integer[], -- the payloads that open a review item, except as a change back
    changes_back integer[]  -- those that have opened one as a change back since last_line
);

-- The answer of dedup_has_gone_1.
create type dedup_gone_1 as (
    delivered     boolean,
    only_observed boolean,
    wanted        text,
    rejected_at   timestamptz
);

-- The answer of dedup_differs_1.
create type dedup_difference_1 as (
    reason   text,
    expected boolean
);
