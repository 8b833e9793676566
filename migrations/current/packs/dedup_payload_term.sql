-- Returns how the terms of a payload's packed events begin; see dedup_term.
create or replace function dedup_payload_term(p_payload bytea) returns text
language sql immutable
as $$
    select encode(substr(p_payload, 1, 4), 'hex')
$$;
