-- Says whether an original is expected after the versions that the consumer has, and so passes like a declared change:
--
--     an order change has overtaken its order
--     a ship notice was cancelled, and is issued anew
--
--   p_kind       of the record; see docalias.Original
--   p_delivered  the kinds of the delivered versions, in their order
create or replace function dedup_follows_1(p_kind text, p_delivered text[]) returns boolean
language sql immutable
as $$
    select case p_kind
        when 'original' then 'change' = all(p_delivered)
        when 'shipment' then p_delivered[1] <> 'cancellation' and p_delivered[cardinality(p_delivered)] = 'cancellation'
    end is true
$$;
