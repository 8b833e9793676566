-- Closes the row of a withdrawn API registration, and those of its aliases. The caller holds the scope lock.
-- A document under its own key stays live, so that a changed copy needs a review. Only its attempt is
-- renamed, until dedup_replace_withdrawn closes it.
create or replace function dedup_close_withdrawn(p_row dedup_ledger, p_at timestamptz) returns void
language plpgsql volatile
as $$
declare
    v_places constant tid[] := dedup_record_rows(p_row);
begin
    if p_row.document_kind is not null and p_row.origin_attempt not like '% (given back)' then
        update dedup_ledger d set origin_attempt = left(d.origin_attempt, 180) || ' (given back)'
        where d.ctid = any(v_places) and d.first_seen_at = p_row.first_seen_at;
        return;
    end if;
    update dedup_ledger d set closed_at = p_at, closed_by = 'withdrawn'
    where d.ctid = any(v_places) and d.first_seen_at = p_row.first_seen_at and d.closed_at is null;
end
$$;
