-- Returns the invoice's name that a released version gives to its own document's row, or null. The planner inlines it.
create or replace function dedup_release_invoice_name(r dedup_request) returns text
language sql stable
as $$
    select case when not r.equal_file and r.scope = r.document_scope
                     and public.dedup_same_document(r.row_key, r.keys[1])
                then public.dedup_invoice_name(array_to_string(r.keys[2:], ' ')) end
$$;
