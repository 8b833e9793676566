-- Says whether an enforced channel brings a document's first version, which only observed channels have sent to
-- clean. The line is SEEN, but nobody may have read that version:
--
--     an order is observed on sftp, and its change on as2
--     as2 alone is enforced, and brings the order
--
-- dedup_only_observed says the same of later versions.
create or replace function dedup_first_only_observed(
    p_line dedup_line, p_verdict dedup_verdict, p_row dedup_row
)
returns boolean
language plpgsql volatile
as $$
declare
    v_key      constant text := dedup_row_key(p_line, p_verdict);
    v_observed constant text[] := string_to_array(p_line.observed_flows, ' ');
begin
    if p_verdict.status <> 'SEEN' or p_line.observed or p_line.scope not like '%:\_observed' then
        return false;
    end if;

    perform from dedup_ledger d
    where d.ctid = p_row.place and d.first_seen_at = p_row.first_seen_at and d.flow = any(v_observed);
    if not found then
        return false;
    end if;

    -- A channel that is enforced now has sent an equal copy while it was observed.
    perform from dedup_row_events(p_line.scope, v_key, p_verdict.row_first) e
    where e.status = 'SEEN' and (e.event).flow <> all(v_observed)
    limit 1;
    return not found and dedup_only_observed(p_line, v_key, p_verdict.row_first);
end
$$;
