-- Returns the term under which the index dedup_pack_terms has a ledger row's packed events. It begins with their
-- payload, so that one entry serves both searches: a second would cost a third of what packing saves.
--
--   p_payload, p_h, p_first  the row's payload_sha256, h and first_seen_at
create or replace function dedup_term(p_payload bytea, p_h bigint, p_first timestamptz) returns text
language sql stable
as $$
    select public.dedup_payload_term(p_payload) || to_hex((p_h # date_part('epoch', p_first)::bigint) & 2147483647)
$$;
