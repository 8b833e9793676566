-- A step of dedup_import_documents. Release 0.7.0 imported documents without their file names and accounts.
-- When such a file is imported again, this adds both to the row or event that has its bytes.
create or replace function dedup_import_complete(
    p_lines dedup_line[], p_stored dedup_row[], p_verdicts dedup_verdict[]
) returns void
language plpgsql volatile
as $$
declare
    v dedup_verdict;
    l dedup_line;
    r dedup_row;
begin
    foreach v in array p_verdicts loop
        l := p_lines[v.line];
        r := p_stored[v.hit];
        continue when r.gate is distinct from dedup_gate_import() or r."offset" is null; -- no imported document
        continue when l.source_name is null and l.accounts_hash is null;

        if r.payload = l.payload then
            update dedup_ledger d set source_name = l.source_name, accounts_hash = l.accounts_hash
            where d.ctid = r.place and d.first_seen_at = r.first_seen_at
              and d.source_name is null and d.accounts_hash is null;
        end if;

        if r.drift_count > 0 then
            update dedup_sighting s set source_name = l.source_name, accounts_hash = l.accounts_hash
            from dedup_equal_drifts(l.scope, r.key, r.first_seen_at, l.payload, null, null) e
            where s.ctid = e.place and s.seen_at = e.seen_at and e.gate = dedup_gate_import()
              and s.source_name is null and s.accounts_hash is null;
        end if;
    end loop;
end
$$;
