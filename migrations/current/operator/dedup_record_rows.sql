-- Returns the places, in its month, of a row and of the other rows of its record: the primary
-- key and the aliases. The caller holds the scope lock.
--
-- The condition on substr lets the payload B-tree of an upgraded ledger serve while
-- dedup_ledger_alias is being built.
create or replace function dedup_record_rows(p_row dedup_ledger) returns tid[]
language plpgsql volatile
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_key constant text := coalesce(p_row.alias_of, p_row.key);
begin
    return array(
        select d.ctid from dedup_ledger d
        where d.h = dedup_digest(p_row.scope, v_key) and d.key = v_key and d.alias_of is null
          and d.first_seen_at = p_row.first_seen_at and d.scope = p_row.scope
          and d.payload_sha256 = p_row.payload_sha256
        union all
        select d.ctid from dedup_ledger d
        where d.alias_of = v_key and substr(d.payload_sha256, 1, 7) = substr(p_row.payload_sha256, 1, 7)
          and d.first_seen_at = p_row.first_seen_at and d.scope = p_row.scope
          and d.payload_sha256 = p_row.payload_sha256);
end
$$;
