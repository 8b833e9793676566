-- Says whether the numbers confirm that a record is another document than its original. A reviewer is
-- told to release such a record, so in doubt the answer is no. After a change of key rules one document
-- can have two aliases, and only their field for the number is compared.
--
--   p_keys                   the record's keys, without the one that matched
--   p_scope, p_key, p_first  the original's row: ledger scope, primary key, first_seen_at
create or replace function dedup_other_number(p_keys text[], p_scope text, p_key text, p_first timestamptz)
returns boolean
language plpgsql stable
as $$
begin
    -- An invoice that keeps its control number and is redated into the next year has only a new alias.
    if exists (select from unnest(p_keys) k, dedup_alias_fields(k) own, dedup_ledger d
               where d.h = dedup_digest(p_scope, own.head || (own.year - 1) || own.tail)
                 and d.first_seen_at = p_first and d.scope = p_scope and d.alias_of = p_key) then
        return false;
    end if;

    -- Under the same key rules as the original, any numbered key that did not match is another number.
    if not exists (select from dedup_meta m where m.rules_at > p_first) then
        return exists (select from unnest(p_keys) k where dedup_numbered(k));
    end if;

    -- Otherwise compare the numbers. That of a set of documents or of an order's change depends on the rules.
    return exists (
        select from unnest(p_keys) k, dedup_alias_fields(k) own, dedup_ledger d, dedup_alias_fields(d.key) original
        where d.first_seen_at = p_first and d.alias_of is not null and d.alias_of = p_key and d.scope = p_scope
          and own.number <> original.number and not array[own.type, original.type] && array['set', 'ORDCHG']);
end
$$;
