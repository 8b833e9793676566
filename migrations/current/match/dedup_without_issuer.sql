-- Returns a document's alias without the seller or buyer, and any other key as it is, like
-- ledger.WithoutIssuer. The planner inlines it.
--
-- The sixth field of an alias may end in @ and the issuer: document:…/9@BUYER becomes document:…/9. That holds only
-- for the function codes of an original, 9 in EDIFACT and 00 in X12, and for 'any', which stands for every version.
create or replace function dedup_without_issuer(p_key text) returns text
language sql immutable parallel safe
as $$
    select case when p_key like 'document:%@%' and split_part(split_part(p_key, '/', 6), '@', 1) in ('9', '00', 'any')
                then replace(p_key, '/' || split_part(p_key, '/', 6),
                                    '/' || split_part(split_part(p_key, '/', 6), '@', 1))
                else p_key end
$$;
