-- Says whether only channels that are in observe mode have sent a line's version to clean. Nobody may be
-- reading their output, so an enforced channel does not count the version as delivered:
--
--     an order is observed on as2, and its change on sftp
--     as2 alone is enforced, and brings the change too
--
--   p_key, p_first  the document's row: primary key, first_seen_at
create or replace function dedup_only_observed(p_line dedup_line, p_key text, p_first timestamptz) returns boolean
language plpgsql volatile
as $$
begin
    -- An enforced channel or an import has delivered it.
    perform from dedup_equal_drifts(p_line.scope, p_key, p_first, p_line.payload, p_line.mode, p_line.canonical) e,
         lateral (select s.flow from dedup_sighting s where s.ctid = e.place and s.seen_at = e.seen_at offset 0) s
    where (e.reason = 'correction' or e.delivered_as = 'observed')
      and (e.gate = dedup_gate_import() or s.flow <> all(string_to_array(p_line.observed_flows, ' ')))
    limit 1;
    if found then
        return false;
    end if;

    return not exists (
        select from dedup_releases(p_line.scope, p_key, p_first) r
        where r.payload = p_line.payload or r.canonical = p_line.canonical);
end
$$;
