-- Says whether a copy adds nothing to a delivered package, by their canonical hashes. It is docalias.Covers.
--
-- A package's hash has four words of 64 bits: a check word, the document, its second form and the attachments.
-- The exclusive or of all four stands for the accounts in the mail's text. A word is 0 if there is nothing.
create or replace function dedup_covers(p_delivered bytea, p_copy bytea) returns boolean
language plpgsql immutable strict
as $$
declare
    -- The words of a package's hash. The first word of a bare document's hash stands for that document.
    c_first       constant integer := 1;
    c_document    constant integer := 2;
    c_second_form constant integer := 3;
    c_attachments constant integer := 4;

    delivered bigint[];
    this      bigint[];
    forms     bigint[]; -- in which the document was delivered
begin
    -- A package's hash ends with a zero byte. An equal copy is for dedup_has_gone to judge.
    if get_byte(p_delivered, 31) <> 0 or p_delivered = p_copy then
        return false;
    end if;

    for i in 1 .. 4 loop
        delivered[i] := ('x' || encode(substr(p_delivered, 8 * i - 7, 8), 'hex'))::bit(64)::bigint;
        this[i] := ('x' || encode(substr(p_copy, 8 * i - 7, 8), 'hex'))::bit(64)::bigint;
    end loop;
    forms := array_remove(delivered[c_document:c_second_form], 0::bigint);

    -- The copy is one of those forms alone, or a package whose other parts are missing or equal.
    return this[c_first] = any(forms)
        or (this[c_document] = any(forms)
            and this[c_second_form] in (0, delivered[c_second_form])
            and this[c_attachments] in (0, delivered[c_attachments])
            and (this[1] # this[2] # this[3] # this[4])
                in (0, delivered[1] # delivered[2] # delivered[3] # delivered[4]));
end
$$;
