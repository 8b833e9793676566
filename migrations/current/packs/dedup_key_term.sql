-- Returns the term of a key. Terms are stored, so hashtext would not do: it can differ between servers.
create or replace function dedup_key_term(p_key text) returns integer
language sql stable
as $$
    select public.dedup_term(sha256(convert_to(p_key, 'UTF8')))
$$;
