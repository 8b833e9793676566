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

-- plan: nothing
-- +goose StatementBegin
-- Trigger function: records that the month named by the trigger's argument was written to.
-- `dedup archive run` installs it on a month's partitions before the export, and does not
-- drop a month that has such a record. Runs with the owner's privileges.
create or replace function dedup_archive_changed() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
begin
    insert into public.dedup_archive_change (month) values (tg_argv[0]) on conflict do nothing;
    return null;
end
$$;
-- +goose StatementEnd

-- plan: nothing
revoke all on function dedup_archive_changed() from public;
