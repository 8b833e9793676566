-- For a delivered payload that is not keyed by its document: returns the delivery that it takes back, or null.
-- Only a match by a key that stays the same in a new envelope can be a change back.
--
--   p_last  see dedup_reverts_1
create or replace function dedup_alias_returns_1(p_lines dedup_line_2[], p_verdict dedup_verdict_1, p_last integer)
returns timestamptz
language plpgsql volatile
as $$
declare
    l     constant dedup_line_2 := p_lines[p_verdict.line];
    v_key constant text := coalesce(p_verdict.row_key, l.key);
    v_at  timestamptz;
begin
    if p_verdict.matched <> l.key and not dedup_envelope_1(p_verdict.matched) then
        v_at := dedup_reverts_1(p_lines, p_verdict.line, v_key, p_verdict.row_first, p_verdict.matched, p_last);
    end if;

    if v_at is null then
        return null;
    end if;

    -- A known envelope makes it a resend. A line before the row's first one has met another row, and does not count.
    for n in greatest(l.head, p_verdict.head) .. l.line - 1 loop
        continue when p_lines[n].head is distinct from l.head;
        if p_lines[n].payload = l.payload or p_lines[n].mode = l.mode and p_lines[n].canonical = l.canonical then
            return null;
        end if;
    end loop;

    -- Of the stored copies, the caller has seen only DRIFT events. Those of the first version are SEEN.
    if p_verdict.status = 'SEEN' then
        perform from (select s.* from dedup_sighting s where s.scope = l.scope and s.key = l.key limit 200) s
        where s.status = 'SEEN' and s.row_first_seen_at = p_verdict.row_first and s.row_key = v_key
        limit 1;
        if found then
            return null;
        end if;
    end if;

    return v_at;
end
$$;
