-- Says whether a flow is among the peers of ledger.Document, such as '-test -old* +*'.
create or replace function dedup_is_peer(p_peers text, p_flow text) returns boolean
language plpgsql immutable
as $$
declare
    v_pattern text;
begin
    foreach v_pattern in array coalesce(string_to_array(p_peers, ' '), '{}') loop
        if p_flow like translate(replace(substr(v_pattern, 2), '_', '\_'), '*?', '%_') then
            return v_pattern like '+%';
        end if;
    end loop;
    return false;
end
$$;
