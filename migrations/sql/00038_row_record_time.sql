-- +goose Up

-- Apart from dedup_sighting's, because locking both tables could deadlock with a registration.
-- plan: locks dedup_ledger ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_ledger add column record_time timestamptz;
    comment on column dedup_ledger.record_time is 'timestamp of the Kafka record; null if unknown. It decides nothing';
end
$$;
-- +goose StatementEnd
