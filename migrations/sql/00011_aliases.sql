-- +goose Up
-- Aliases: further keys of a record beside its primary key (docs/message-keys.md).
--
-- A record is NEW if each of its keys is free or its own. Then all of them are
-- registered, and none where one is another's. An alias is a row as any other, of
-- the same origin, times and hashes, with alias_of; repeats are counted at the row
-- of the primary key, whichever they met. All keys of a record lie in one ledger
-- scope, so the scope lock holds them all, and have one window.

-- A repeat by an alias has another key than its row has. Where they are the same,
-- both columns are null.
-- plan: locks dedup_sighting ACCESS EXCLUSIVE
alter table dedup_sighting
    add column row_key varchar(200) collate "C",
    add column matched varchar(200) collate "C";

-- plan: nothing
comment on column dedup_sighting.row_key is 'primary key of the row it was compared with, where that is not key';
-- plan: nothing
comment on column dedup_sighting.matched is 'the key by which it was known, where an alias had part in it';

-- The number of a repeat is its place among its row's. The table is locked already.
-- plan: scans dedup_sighting
create index dedup_sighting_row on dedup_sighting (scope, row_key) where row_key is not null;

create type dedup_left_2 as (line integer, first_seen_at timestamptz, drift boolean, key text);

-- A live row that a key has met. line: the head, or the key's number. key and the
-- counters become those of the primary key's row where the row met is an alias.
create type dedup_hit_2 as (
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
    hash_mode        text,
    scope            integer,
    key              text,
    alias_of         text
);
