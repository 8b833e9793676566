-- May a copy be the resend of a rejected delivery? An unknown file is that only under the same transport ID.
-- Otherwise Tuesday's equal order would pass in place of Monday's rejected one, and close its item.
create or replace function dedup_may_repeat_1(p_line dedup_line_2, p_verdict dedup_verdict_1) returns boolean
language plpgsql stable
as $$
begin
    if p_line.kind is distinct from 'file' then
        return true;
    end if;

    return exists (
        select from dedup_versions_1(p_line.scope, dedup_row_key_1(p_line, p_verdict), p_verdict.row_first) v
        where v.rejected and v.envelope = p_line.envelope and v.flow = split_part(p_line.account, ':', 2));
end
$$;
