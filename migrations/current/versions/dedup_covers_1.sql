-- Says whether a copy adds nothing to a delivered package, by their canonical hashes. It is docalias.Covers.
--
-- A package's hash has four words of 64 bits: a check word, the document, its second form and the attachments.
-- The exclusive or of all four stands for the accounts in the mail's text. A word is 0 if there is nothing.
create or replace function dedup_covers_1(p_delivered bytea, p_copy bytea) returns boolean
language plpgsql immutable strict
as $$
declare
    had   bigint[];
    has   bigint[];
    forms bigint[];
begin
    -- A package's hash ends with a zero byte. An equal copy is for dedup_has_gone_1 to judge.
    if get_byte(p_delivered, 31) <> 0 or p_delivered = p_copy then
        return false;
    end if;

    for i in 1 .. 4 loop
        had[i] := ('x' || encode(substr(p_delivered, 8 * i - 7, 8), 'hex'))::bit(64)::bigint;
        has[i] := ('x' || encode(substr(p_copy, 8 * i - 7, 8), 'hex'))::bit(64)::bigint;
    end loop;
    forms := array_remove(had[2:3], 0::bigint);

    return has[1] = any(forms) -- the copy is bare
        or has[2] = any(forms) and has[3] in (0, had[3]) and has[4] in (0, had[4])
           and (has[1] # has[2] # has[3] # has[4]) in (0, had[1] # had[2] # had[3] # had[4]);
end
$$;
