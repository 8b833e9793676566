-- Returns false if dedup_arrivals lists nothing after a held copy, apart from its own release. It is much cheaper than
-- that function.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   p_seen_at                of the copy's event, or null
--   p_doc                    state.Resend
create or replace function dedup_may_be_followed(
    p_scope text, p_key text, p_first timestamptz, p_seen_at timestamptz, p_doc jsonb
) returns boolean
language plpgsql stable
as $$
begin
    return (p_first > p_seen_at) is true
        or exists (select from dedup_row_events(p_scope, p_key, p_first) s
                   where (s.seen_at, s.origin_offset) > (p_seen_at, (p_doc#>>'{raw,offset}')::bigint))
        or exists (select from dedup_releases(p_scope, p_key, p_first) r
                   where r.id is distinct from (p_doc->>'id')::uuid);
end
$$;
