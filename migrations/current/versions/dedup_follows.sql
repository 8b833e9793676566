-- Says whether an original is expected after the versions that the consumer has, and so passes like a declared change:
--
--     an order change has overtaken its order
--     a ship notice was cancelled, and is issued anew
--     a blanket order gets its first release
--
--   p_kind       of the record; see docalias.Original
--   p_delivered  the kinds of the delivered versions, in their order
create or replace function dedup_follows(p_kind text, p_delivered text[]) returns boolean
language sql immutable
as $$
    select case
        when p_kind in ('original', 'blanket') then 'change' = all(p_delivered)
        when p_kind = 'release' then p_delivered <@ '{blanket,change}'
        when p_kind = 'shipment' then
            p_delivered[1] <> 'cancellation' and p_delivered[cardinality(p_delivered)] = 'cancellation'
    end is true
$$;
