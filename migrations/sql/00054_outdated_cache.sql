-- +goose Up

-- A process without Redis cannot remove the cache entry of a row that it closes or erases. It
-- writes here, and the processes with Redis then ask PostgreSQL about the tenant's older rows.
-- The tenant is a digest, because the row must outlive an erasure.
create table dedup_outdated_cache (
    tenant_digest bigint      not null,
    first_seen_to timestamptz not null,
    constraint dedup_outdated_cache_pkey primary key (tenant_digest)
);
