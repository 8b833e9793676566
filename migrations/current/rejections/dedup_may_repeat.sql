-- May an equal copy be the resend of a rejected delivery? For a document it always may. A file without a number may
-- if it has the rejected file's transport ID, or if the same sender uploads it again under a new one. Another
-- sender's equal file is another message, and so is the retry of a copy that came earlier.
create or replace function dedup_may_repeat(p_line dedup_line, p_verdict dedup_verdict) returns boolean
language plpgsql stable
as $$
declare
    v_key    constant text := dedup_row_key(p_line, p_verdict);
    v_flow   constant text := split_part(p_line.account, ':', 2);
    original dedup_ledger;
begin
    if (p_line.kind in ('file', 'file.once')) is not true then
        return true;
    end if;

    perform from dedup_versions(p_line.scope, v_key, p_verdict.row_first) v
    where v.rejected and v.envelope = p_line.envelope and v.flow = v_flow;
    if found then
        return true;
    end if;

    select d.* into original from dedup_ledger d
    where d.ctid = any(dedup_places(p_line.scope, v_key, p_verdict.row_first, null))
      and d.first_seen_at = p_verdict.row_first;
    if p_line.kind = 'file.once' then
        return not dedup_other_sender(
            v_flow, p_line.sent_by, p_line.envelope, original.flow, original.sent_by, original.envelope);
    end if;

    -- Two names on two flows may be one partner, but only a person knows.
    if dedup_sender(p_line.sent_by, p_line.envelope) <> dedup_sender(original.sent_by, original.envelope) then
        return false;
    end if;

    -- A known transport ID makes it the retry of an earlier copy.
    return not exists (
        select from dedup_transfers(
            array[p_line.envelope], p_verdict.row_first - interval '1 hour', now() + interval '1 hour') t
        where (t.scope, t.flow, t.key, t.row_key) = (p_line.scope, v_flow, p_line.key, v_key));
end
$$;
