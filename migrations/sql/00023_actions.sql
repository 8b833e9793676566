-- +goose Up
-- One row per record that an operator released or redrove.
create table dedup_resend (
    queued_at timestamptz not null default clock_timestamp(),
    action    bigint,
    id        uuid        not null,
    reviewed  boolean     not null default false,
    state     varchar(6)  collate "C" not null,
    doc       jsonb       not null,
    constraint dedup_resend_pkey primary key (id),
    constraint dedup_resend_state check (state in ('queued', 'sent', 'failed'))
);
create index dedup_resend_queued on dedup_resend (queued_at) where state = 'queued';
create index dedup_resend_unreviewed on dedup_resend (id) where state = 'sent' and not reviewed;

create table dedup_replay (
    rate       bigint      not null default 0,
    background boolean     not null default false,
    id         varchar(64) collate "C" not null,
    state      varchar(9)  collate "C" not null,
    error      text        collate "C" not null default '',
    doc        jsonb       not null,
    constraint dedup_replay_pkey primary key (id),
    constraint dedup_replay_state check (state in ('running', 'cancelled', 'failed', 'done'))
);

-- How far the two tables above reflect the operator topic.
create table dedup_journal (
    next_offset bigint not null,
    topic_id    uuid   not null,
    constraint dedup_journal_pkey primary key (topic_id)
);

-- Leases only keep processes from fencing each other in Kafka over and over.
create table dedup_lease (
    expires_at timestamptz not null,
    holder     uuid        not null,
    name       text        collate "C" not null,
    constraint dedup_lease_pkey primary key (name)
);
