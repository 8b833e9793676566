-- Sets held_as for the documents whose own keys have led them to a neighbor's row, for dedup_hold_neighbors. Such a
-- copy may be a message of its own even if it equals the first, and its release gives it a row of its own:
--
--     drift.after_window     the row has ended; see dedup_find_ended
--     drift.other_recipient  an invoice has met its copy for another recipient
--
-- It returns null if there are none.
--
--   p_late  from dedup_find_ended
create or replace function dedup_mark_neighbors(
    p_at timestamptz, p_lines dedup_line[], p_stored dedup_row[], p_verdicts dedup_verdict[], p_late integer[]
) returns dedup_line[]
language plpgsql volatile
as $$
declare
    v_marked boolean := false;
    v_next   text[]; -- per stored row: the key of that next recipient
    v        dedup_verdict;
    this     dedup_line;
begin
    foreach v in array array(
        select x from unnest(p_verdicts) x
        where x.status <> 'NEW' and (x.row_key like 'document:%' or x.line = any(p_late)))
    loop
        this := p_lines[v.line];
        continue when this.held_as is not null;

        if v.line = any(p_late) and p_stored[v.hit].expires_at <= p_at then
            p_lines[v.line].held_as := 'drift.after_window';
            v_marked := true;
        elsif dedup_same_invoice(this, v) and dedup_other_recipient(this.key, v.row_key) then
            -- After a rejection, the next recipient takes the first one's place.
            if v.hit > 0 and dedup_nothing_stands(this.scope, v.row_key, v.row_first) is not null then
                v_next[v.hit] := coalesce(v_next[v.hit], this.key);
                continue when v_next[v.hit] = this.key;
            end if;
            continue when v.hit > 0 and exists (
                select from dedup_versions(this.scope, v.row_key, v.row_first) d
                where d.keys[1] = this.key and not d.other_message);

            p_lines[v.line].held_as := 'drift.other_recipient';
            v_marked := true;
        end if;
    end loop;

    return case when v_marked then p_lines end;
end
$$;
