-- +goose Up

-- ON ONLY builds nothing. After the migrations, `dedup migrate up` builds each month's part
-- while registrations go on.
-- plan: locks dedup_sighting ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_sighting
        add column record_time timestamptz,
        add column canonical_sha256 bytea,
        add column hash_mode varchar(40) collate "C";
    comment on column dedup_sighting.record_time is 'timestamp of the Kafka record; null if unknown. It decides nothing';
    comment on column dedup_sighting.canonical_sha256 is 'of a DRIFT, in hash_mode; it identifies equivalent copies';

    -- For dedup_equal_drifts_1. LIKE keeps listings by status from scanning the whole index.
    create index dedup_sighting_drift on only dedup_sighting ((scope || ' ' || coalesce(row_key, key)), payload_sha256) where status like 'DRIFT';
    create index dedup_sighting_canonical on only dedup_sighting ((scope || ' ' || coalesce(row_key, key)), canonical_sha256) where canonical_sha256 is not null;
    -- For the search by payload hash, as dedup_ledger_payload_head.
    create index dedup_sighting_payload_head on only dedup_sighting (substr(payload_sha256, 1, 7));
end
$$;
-- +goose StatementEnd
