-- A step of dedup_import_delivered: gives a file's row the key and hash of its document. The row keeps its origin
-- and its time, and so its dedup-id. The old key becomes an alias, by which the consumer can still reject it.
--
--   p_aliases  the lines of the document's aliases that are free
create or replace function dedup_rekey_row(p_row dedup_ledger, p_line dedup_line, p_aliases dedup_line[])
returns void
language plpgsql volatile
as $$
declare
    v_places  constant tid[] := dedup_record_rows(p_row);
    v_expires constant timestamptz := greatest(
        p_row.expires_at, p_row.first_seen_at + make_interval(secs => p_line.seconds));
    v_seconds constant integer := ceil(extract(epoch from v_expires - p_row.first_seen_at));
    document  dedup_ledger := p_row;
    alias     dedup_line;
    early     record;
begin
    -- Packed events are found by their row, so they must become rows before it changes.
    perform dedup_unpack_row(p_row.scope, p_row.key, p_row.first_seen_at, '-infinity');

    update dedup_scope s set max_window = v_seconds where s.scope = p_line.scope and s.max_window < v_seconds;

    update dedup_ledger d
    set scope = p_line.scope, h = dedup_digest(p_line.scope, d.key), alias_of = p_line.key,
        expires_at = v_expires, window_end = null, retry_count = 0, drift_count = 0,
        envelope = null, file_hash = null, source_name = null
    where d.ctid = any(v_places) and d.first_seen_at = p_row.first_seen_at;

    -- After a restore, recovery has brought back the copies that came after the first import.
    select count(*) as retries, count(*) filter (where e.status = 'DRIFT') as drifts into early
    from dedup_row_events(p_line.scope, p_line.key, p_row.first_seen_at) e;

    document.h := p_line.h;
    document.scope := p_line.scope;
    document.key := p_line.key;
    document.expires_at := v_expires;
    document.window_end := null; -- as for any import; see dedup_record_clock
    document.hash_mode := p_line.mode;
    document.canonical_sha256 := p_line.canonical;
    document.document_kind := p_line.kind;
    document.envelope := coalesce(p_line.envelope, p_row.envelope, substring(p_row.key from '^(?!file:).*'));
    document.document_date := p_line.dated::date;
    document.accounts_hash := p_line.accounts_hash;
    document.retry_count := p_row.retry_count + early.retries;
    document.drift_count := p_row.drift_count + early.drifts;
    insert into dedup_ledger select document.*;

    perform dedup_rekey_history(p_row, document);

    document.alias_of := p_line.key;
    document.envelope := null;
    document.retry_count := 0;
    document.drift_count := 0;
    foreach alias in array p_aliases loop
        continue when exists (select from dedup_ledger d -- the file had it already
                              where d.h = alias.h and d.first_seen_at = p_row.first_seen_at and d.key = alias.key);
        document.h := alias.h;
        document.key := alias.key;
        insert into dedup_ledger select document.*;
    end loop;
end
$$;
