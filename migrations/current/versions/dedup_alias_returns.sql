-- dedup_comes_back for a message that is keyed by its envelope, and has its document's number as an alias:
--
--     order 1 says 20 under the control number 7, then 10 under 8, then 20 under 9
--     the third has a new primary key, and finds the first one's row by the alias
--
-- It returns when the version in between was delivered, or null if the record is only a resend. That is always so if
-- it matched by its primary key or another key of its transmission.
--
--   p_last  see dedup_reverts
create or replace function dedup_alias_returns(p_lines dedup_line[], p_verdict dedup_verdict, p_last integer)
returns timestamptz
language plpgsql volatile
as $$
declare
    l     constant dedup_line := p_lines[p_verdict.line];
    v_key constant text := coalesce(p_verdict.row_key, l.key);
    v_at  timestamptz;
begin
    if p_verdict.matched <> l.key and not dedup_envelope(p_verdict.matched) then
        v_at := dedup_reverts(p_lines, p_verdict.line, v_key, p_verdict.row_first, p_verdict.matched, p_last);
    end if;

    if v_at is null then
        return null;
    end if;

    -- It is a resend if this payload has come in this envelope before. First look at the chunk's earlier lines.
    -- One before the row's first line has met another row, and does not count.
    for n in greatest(l.head, p_verdict.head) .. l.line - 1 loop
        continue when p_lines[n].head is distinct from l.head;
        if p_lines[n].payload = l.payload or p_lines[n].mode = l.mode and p_lines[n].canonical = l.canonical then
            return null;
        end if;
    end loop;

    -- Then at the stored copies. The caller has checked the DRIFT events, but copies of the first version are SEEN.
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
