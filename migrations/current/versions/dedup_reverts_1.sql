-- For a record whose payload was delivered before: returns when another version was delivered last,
-- or null if the consumer has this one or an earlier line has it under the same primary key.
--
--   p_key, p_first  the row that it matched
--   p_document      the alias by which it did
--   p_last          the chunk's last line before it that goes to clean for that row, or null
create or replace function dedup_reverts_1(
    p_lines dedup_line_1[], p_line integer, p_key text, p_first timestamptz, p_document text, p_last integer
) returns timestamptz
language plpgsql volatile
as $$
declare
    l constant dedup_line_1 := p_lines[p_line];
    d record;
begin
    if p_last is null then
        select x.* into d from dedup_last_delivery_1(l.scope, p_key, p_first, p_document) x;
    else
        select 'infinity'::timestamptz as at, p_lines[p_last].payload, p_lines[p_last].mode, p_lines[p_last].canonical into d;
    end if;
    if d.at is null or d.payload = l.payload or d.mode = l.mode and d.canonical = l.canonical then
        return null;
    end if;
    if dedup_document_1(l.reason, 'kind') is null then -- a document's key is the same in every envelope
        for n in l.head .. l.line - 1 loop
            if p_lines[n].head = l.head and (p_lines[n].payload = l.payload or p_lines[n].mode = l.mode and p_lines[n].canonical = l.canonical) then
                return null;
            end if;
        end loop;
    end if;
    return d.at;
end
$$;
