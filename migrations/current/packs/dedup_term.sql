-- Returns the term by which the index dedup_pack_terms finds a SHA-256 hash: its first four bytes.
create or replace function dedup_term(p_hash bytea) returns integer
language sql stable
as $$
    select ('x' || encode(substr(p_hash, 1, 4), 'hex'))::bit(32)::integer
$$;
