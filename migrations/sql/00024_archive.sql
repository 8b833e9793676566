-- +goose Up
-- The archive's catalog: one row per manifest, and one per file that it lists.
create table dedup_archive (
    created_at timestamptz not null,
    sequence   bigint      not null,
    part       bigint      not null,
    month      text        collate "C",
    state      text        collate "C" not null,
    sha256     text        collate "C" not null,
    constraint dedup_archive_pkey primary key (sequence),
    constraint dedup_archive_state check (state in ('exported', 'archived', 'replaced', 'erasure'))
);

create table dedup_archive_file (
    row_count     bigint  not null,
    bytes         bigint  not null,
    sequence      bigint  not null,
    ordinal       bigint  not null,
    first_ordinal bigint  not null,
    kind          text    collate "C" not null,
    tenant        text    collate "C" not null,
    sha256        text    collate "C" not null,
    constraint dedup_archive_file_pkey primary key (sequence, ordinal)
);
create index dedup_archive_file_tenant on dedup_archive_file (tenant, sequence);

-- Months that were written to after their export began.
create table dedup_archive_change (
    month text collate "C" not null,
    constraint dedup_archive_change_pkey primary key (month)
);
