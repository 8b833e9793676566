-- +goose Up

-- A registration locks dedup_scope before dedup_ledger, and so does this.
-- plan: locks dedup_scope ACCESS EXCLUSIVE
alter table dedup_scope add column ledger_until timestamptz;

-- The index holds only rows under window_clock: record. It finds the one row that a record is
-- compared with, however many its key has had. h + 0 keeps it apart from the hash index.
-- plan: locks dedup_ledger ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_ledger add column window_end timestamptz;
    create index dedup_ledger_windows on only dedup_ledger ((h + 0), window_end) where window_end is not null;
    comment on column dedup_ledger.window_end is 'end of the window on the records'' clock; null on the ledger''s';
    comment on column dedup_ledger.record_time is 'timestamp of the Kafka record; null if unknown';
    comment on column dedup_scope.ledger_until is 'every row without window_end expires by then; null if unknown';
end
$$;
-- +goose StatementEnd
