-- +goose Up
-- functions: 11eb17b4d07d7898

-- ledger.Document.Date. Two years share a number only if its dates are close.
-- plan: locks dedup_ledger ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_ledger add column document_date date;
end
$$;
-- +goose StatementEnd

-- Until when a scope that the channels do not share may have numbered documents.
-- plan: locks dedup_scope ACCESS EXCLUSIVE
alter table dedup_scope add column documents_until timestamptz;

-- Only a scan of the ledger could tell which scopes have some, so all count for one window, except a channel's own.
-- plan: scans dedup_scope
update dedup_scope s set documents_until = now() + make_interval(secs => s.max_window)
from dedup_meta m
where m.rules @> '[{"set": {"preset": ["hub"]}}]'
  and not jsonb_path_query_array(m.rules, '$[*].set.channels[*]') ? split_part(s.scope, ':', 2);

-- As Date, OtherYear and Peers of ledger.Document, with the digest of OtherYear in the line's scope.
-- held_as is the reason code of a line that has been led to its neighbor.
-- plan: nothing
alter type dedup_line
    add attribute dated text collate "C",
    add attribute other_year text collate "C",
    add attribute other_year_h bigint,
    add attribute peers text collate "C",
    add attribute held_as text collate "C";
