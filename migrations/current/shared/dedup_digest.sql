-- Returns the lookup digest (column h) of key p_key in ledger scope p_scope: the
-- first 8 bytes of SHA-256(scope, 0x00, key) as a signed big-endian integer. Go
-- computes the same value. Digests can collide, so lookups also compare scope and key.
-- A document's alias counts without its issuer; see dedup_meet_issuers.
-- As an SQL function it would be planned again in each transaction.
create or replace function dedup_digest(p_scope text, p_key text) returns bigint
language plpgsql immutable strict parallel safe
set search_path = pg_catalog, public, pg_temp
as $$
begin
    return ('x' || substr(encode(sha256(
        convert_to(p_scope, 'UTF8') || '\x00'::bytea || convert_to(dedup_without_issuer(p_key), 'UTF8')
    ), 'hex'), 1, 16))::bit(64)::bigint;
end
$$;
