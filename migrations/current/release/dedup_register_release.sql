-- Stores the keys under which the ledger is to know a copy that is about to be sent. It returns the first_seen_at of
-- the copy's own rows, or null if it is a version of the message that held it. The caller holds the scope lock.
create or replace function dedup_register_release(r dedup_request) returns timestamptz
language plpgsql volatile
as $$
declare
    v_own_row_at timestamptz := r.own_row_at;
begin
    if r.equal_file or v_own_row_at is null then
        v_own_row_at := dedup_release_keys(r, clock_timestamp());
    end if;
    perform dedup_add_invoice_name(r.scope, r.row_key, r.first_seen_at, dedup_release_invoice_name(r));
    return v_own_row_at;
end
$$;
