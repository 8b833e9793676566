-- A step of dedup_learn_rows: returns the digests of those aliases of files that get no row, as in
-- dedup_taken_aliases. An earlier record had the key when this one came, or a file has it as its own.
--
--   p_keys  have distinct digests
create or replace function dedup_learn_taken(p_outputs dedup_output[], p_keys dedup_output_key[]) returns bigint[]
language plpgsql volatile
as $$
begin
    return array(
        select k.h from unnest(p_keys) k, lateral (select (p_outputs[k.line]).*) o
        where not k.is_primary and k.key like 'file:%' and exists (
            select from dedup_ledger d
            where d.h = k.h and (d.scope, d.key) is not distinct from (o.scope, k.key) and d.closed_at is null
              and d.expires_at > o.first_seen_at and (d.alias_of is null or d.first_seen_at <= o.first_seen_at)
            offset 0));
end
$$;
