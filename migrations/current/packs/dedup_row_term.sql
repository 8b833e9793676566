-- Returns the term of a ledger row, from that of its key and its first_seen_at. A key can have thousands of rows.
create or replace function dedup_row_term(p_key_term integer, p_first timestamptz) returns integer
language sql stable
as $$
    select p_key_term # ((date_part('epoch', p_first) * 1000000)::bigint % 2147483647)::integer
$$;
