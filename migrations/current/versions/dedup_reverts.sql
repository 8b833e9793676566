-- For a record whose payload was delivered before: returns when another version was delivered last,
-- or null if the consumer has this one.
--
--   p_key, p_first  the row that it matched
--   p_document      the alias by which it did
--   p_last          the chunk's last line before it that goes to clean for that row, or null
create or replace function dedup_reverts(
    p_lines dedup_line[], p_line integer, p_key text, p_first timestamptz, p_document text, p_last integer
) returns timestamptz
language plpgsql volatile
as $$
declare
    l           constant dedup_line := p_lines[p_line];
    v_last      dedup_line; -- the hashes of the last delivered version
    v_last_at   timestamptz;
    is_the_last boolean;
begin
    if p_last is null then
        select x.* into v_last_at, v_last.payload, v_last.mode, v_last.canonical
        from dedup_last_delivery(l.scope, p_key, p_first, p_document) x;
    else
        v_last := p_lines[p_last];
        v_last_at := 'infinity';
    end if;

    is_the_last := v_last.payload = l.payload or v_last.mode = l.mode and v_last.canonical = l.canonical;
    if v_last_at is null or is_the_last then
        return null;
    end if;

    return v_last_at;
end
$$;
