-- Says whether any copy of a row's message has the given canonical hash: its first copy, a changed one or a release.
-- It does not matter whether that copy was delivered, rejected or held. A package that key version 6 has hashed
-- keeps that hash, so that its rejection or its review item still applies.
create or replace function dedup_knows_hash_1(p_row dedup_ledger, p_mode text, p_canonical bytea) returns boolean
language plpgsql stable
as $$
declare
    v_key constant text := coalesce(p_row.alias_of, p_row.key);
begin
    return p_row.hash_mode = p_mode and p_row.canonical_sha256 = p_canonical
        or exists (select from dedup_equal_drifts_2(p_row.scope, v_key, p_row.first_seen_at, '', p_mode, p_canonical))
        or exists (select from dedup_releases_1(p_row.scope, v_key, p_row.first_seen_at) r
                   where r.mode = p_mode and r.canonical = p_canonical);
end
$$;
