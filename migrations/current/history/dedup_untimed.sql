-- Says whether a scope may have a row on the ledger's clock that expires after p_at. Only the hash index
-- finds such a row, and it returns every row that the key ever had; see dedup_record_clock.
--
-- Such a row is untimed: its window counts from its registration, and not from the record's timestamp as under
-- window_clock: record. It has no window_end, so the index of windows lacks it.
create or replace function dedup_untimed(p_scope text, p_at timestamptz) returns boolean
language plpgsql stable
as $$
begin
    return not exists (
        select from public.dedup_scope s
        where s.scope = p_scope and s.gate is distinct from public.dedup_gate_api() and s.ledger_until <= p_at);
end
$$;
