-- Closes the live row of a withdrawn document for an equal copy, which then gets a row of its own, and says
-- whether it did. A row with a delivered version stays. The caller holds the scope lock.
--
--   p_version  the copy's canonical hash, or else its raw one
--   p_release  the ID of the copy's release, or null
create or replace function dedup_replace_withdrawn(
    p_scope text, p_key text, p_version bytea, p_release text, p_at timestamptz
) returns boolean
language plpgsql volatile
as $$
declare
    v_row dedup_ledger;
begin
    select d.* into v_row from dedup_ledger d
    where d.h = dedup_digest(p_scope, p_key) and d.scope = p_scope and d.key = p_key and d.alias_of is null
      and d.closed_at is null and d.expires_at > p_at
      and d.origin_gate = dedup_gate_api() and d.origin_attempt like '% (given back)' -- see dedup_withdraw
      and coalesce(d.canonical_sha256, d.payload_sha256) = p_version;
    if not found then
        return false;
    elsif exists (select from dedup_versions(p_scope, p_key, v_row.first_seen_at) v
                  where not v.rejected and v.delivery is distinct from p_release) then
        return false;
    end if;
    perform dedup_close_withdrawn(v_row, p_at);
    return true;
end
$$;
