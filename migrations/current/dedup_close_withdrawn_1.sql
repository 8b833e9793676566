-- Closes the row of a withdrawn API registration, and those of its aliases. The caller holds the scope lock.
create or replace function dedup_close_withdrawn_1(p_row dedup_ledger, p_at timestamptz) returns void
language plpgsql volatile
as $$
declare
    v_places constant tid[] := dedup_record_rows_1(p_row);
begin
    update dedup_ledger d set closed_at = p_at, closed_by = 'withdrawn'
    where d.ctid = any(v_places) and d.first_seen_at = p_row.first_seen_at and d.closed_at is null;
end
$$;
