-- Says whether two keys are equal, or are aliases of which one only omits the issuer. The planner inlines it.
create or replace function dedup_same_document(a text, b text) returns boolean
language sql immutable
as $$
    select a = b or public.dedup_without_issuer(a) = b or a = public.dedup_without_issuer(b)
$$;
