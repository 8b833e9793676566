-- Says whether a line's payload is the first or a delivered one of a message. The message is a stored
-- row, or else the line that inserts it.
create or replace function dedup_has_payload(l dedup_line, p_row dedup_row, p_first dedup_line) returns boolean
language plpgsql volatile
as $$
begin
    if p_row.key is null then
        return (l.payload = p_first.payload or l.mode = p_first.mode and l.canonical = p_first.canonical) is true;
    end if;

    return (l.payload = p_row.payload or l.mode = p_row.mode and l.canonical = p_row.canonical) is true
        or exists (
            select from dedup_delivered(l.scope, p_row.key, p_row.first_seen_at, l.payload, l.mode, l.canonical));
end
$$;
