-- +goose Up

-- The flows and types that processes have run with, so that an activation can replace them.
create table dedup_flows (
    digest   text collate "C" not null,
    noted_at timestamptz      not null default clock_timestamp(),
    constraint dedup_flows_pkey primary key (digest)
);

-- The running processes and the digest of their flows, for dedup doctor.
create table dedup_process (
    name    text collate "C" not null,
    flows   text collate "C" not null,
    seen_at timestamptz      not null default clock_timestamp(),
    constraint dedup_process_pkey primary key (name)
);
