-- Returns the audit event of a message's last rejection if the consumer has no version of it, and otherwise null.
-- An order's change is of no use alone, so it does not count.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
create or replace function dedup_nothing_stands(p_scope text, p_key text, p_first timestamptz) returns bigint
language plpgsql stable
as $$
begin
    perform from dedup_versions(p_scope, p_key, p_first) v
    where not v.rejected and not v.other_message and v.kind is distinct from 'change';
    if found then
        return null;
    end if;

    return (select max(r.action) from dedup_rejections(p_scope, p_key, p_first) r);
end
$$;
