-- Returns p_pending with the decision about one more line, so that the row's later lines can take it into account.
--
--   p_decision      the line's reason code. It is not drift.repeated, which changes nothing.
--   p_changes_back  see dedup_comes_back
create or replace function dedup_note_decision(
    p_pending dedup_pending, p_line dedup_line, p_facts dedup_facts, p_decision text, p_changes_back boolean
) returns dedup_pending
language plpgsql stable
as $$
begin
    if p_decision = 'correction' or p_line.observed then -- it goes to clean
        p_pending.lines := p_pending.lines || array[p_line.line];
        p_pending.delivered := p_pending.delivered || p_facts.hash_ids;

        if p_line.observed_flows is not null and not p_line.observed then
            p_pending.enforced := p_pending.enforced || p_facts.hash_ids;
        end if;

        if p_decision = 'correction' or not p_facts.other_document then -- it is the document's latest version now
            p_pending.last_line := p_line.line;
            p_pending.kinds := nullif(concat_ws(' ', p_pending.kinds, p_line.kind), '');
            p_pending.changes_back := null;
        end if;
    elsif dedup_reviewed(p_decision) and p_changes_back then
        p_pending.changes_back := p_pending.changes_back || p_facts.hash_ids;
    elsif dedup_reviewed(p_decision) then
        p_pending.in_review := p_pending.in_review || p_facts.hash_ids;
    end if;

    return p_pending;
end
$$;
