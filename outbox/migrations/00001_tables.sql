-- +goose Up
create table dedup_outbox_agreement (
  partner text primary key
    constraint partner_is_1_to_100_plain_characters check (partner ~ '^[A-Za-z0-9][A-Za-z0-9._:-]*$' and length(partner) <= 100),
  envelope text not null default 'none'
    constraint envelope_is_none_edifact_x12_as2_as4_or_http check (envelope in ('none', 'edifact', 'x12', 'as2', 'as4', 'http')),
  -- Empty means {counter} for edifact and x12, and otherwise {uuid}.
  key_format text not null default ''
    constraint key_format_has_only_known_fields check (key_format ~ '^([A-Za-z0-9._@-]|\{(type|date|yymmdd|counter|uuid)\})*$')
    constraint key_format_has_counter_or_uuid check (key_format = '' or key_format ~ '\{(counter|uuid)\}'),
  counter_digits int not null default 9 constraint counter_digits_is_1_to_18 check (counter_digits between 1 and 18),
  counter_start bigint not null default 1,
  max_length int not null default 100 constraint max_length_is_1_to_100 check (max_length between 1 and 100),
  key_window interval not null default '90 days' constraint window_is_positive check (key_window > '0'),
  -- Zero means that the partner sends no receipts.
  receipt_timeout interval not null default '0' constraint receipt_timeout_is_not_negative check (receipt_timeout >= '0'),
  ordered boolean not null default false,
  constraint counter_start_fits_the_digits check (counter_start > 0 and length(counter_start::text) <= counter_digits),
  constraint as2_and_as4_key_format_ends_in_at_domain check (envelope not in ('as2', 'as4') or key_format ~ '^[^@]+@[^@]+$')
);

create table dedup_outbox_counter (
  partner text not null, -- empty if all partners share the counter
  series text not null,  -- the key format with type and date filled in, and the digits if shared
  day date,              -- set if the series has a date, so that it can be purged
  value bigint not null,
  primary key (partner, series)
);

create sequence dedup_outbox_seq;

create table dedup_outbox (
  id bigint generated always as identity primary key,
  partner text not null,
  intention text collate "C" not null,
  key text collate "C" not null,
  key_reused boolean not null default false, -- a later row has the key now
  envelope text not null,
  payload bytea not null,
  headers jsonb not null,
  input_sha256 bytea not null, -- of the payload before the key was written
  seq bigint,                  -- null unless the partner is ordered
  status text not null default 'pending',
  code text not null default '',
  attempts int not null default 0, -- also the fencing token of the lease
  attempts_before_retry int not null default 0,
  history jsonb not null default '[]',
  leased boolean not null default false,
  created_at timestamptz not null default now(),
  due_at timestamptz default now(), -- end of the back-off, lease or wait for a receipt
  finished_at timestamptz
) with (autovacuum_vacuum_scale_factor = 0.02);

-- Only the queue indexes start with partner, so that the planner does not confuse them with these three.
create unique index dedup_outbox_by_intention on dedup_outbox (intention, partner);
create unique index dedup_outbox_by_key on dedup_outbox (key, partner) where not key_reused;
-- A transport ID is unique across partners.
create unique index dedup_outbox_by_transport_id on dedup_outbox (key) where not key_reused and envelope in ('as2', 'as4', 'http');
create index dedup_outbox_unordered on dedup_outbox (partner, due_at) where finished_at is null and seq is null;
create index dedup_outbox_ordered on dedup_outbox (partner, seq) where finished_at is null and seq is not null;
