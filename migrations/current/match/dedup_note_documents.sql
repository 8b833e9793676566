-- Notes that ledger scopes get numbered documents, so that their tenant's other flows look there.
-- The caller holds their locks.
create or replace function dedup_note_documents(p_scopes text[]) returns void
language plpgsql volatile
as $$
begin
    update dedup_scope s set documents_until = 'infinity'
    where s.scope = any(p_scopes) and s.documents_until is distinct from 'infinity' and not dedup_is_shared(s.scope);
end
$$;
