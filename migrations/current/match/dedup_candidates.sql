-- Returns the digests of those keys that may have a row from p_from to p_until, with or without their issuer.
--
-- A lookup by digest reads a random index page in each month, which is slow once the months exceed memory. A closed
-- month also has a prefix index, which is sorted by key. There INV-1002 lies on the same page as INV-1001, so only
-- the pages of active sellers need to be cached. Both indexes find every row:
--
--                    before v_edge   from v_edge on
--     numbered keys  prefix index    digest
--     other keys     digest          digest
create or replace function dedup_candidates(
    p_scopes text[], p_keys text[], p_digests bigint[], p_from timestamptz, p_until timestamptz
) returns bigint[]
language plpgsql volatile
as $$
declare
    v_edge     timestamptz; -- the months before it are closed, and have a prefix index
    v_numbered bigint[];
    v_others   bigint[];
begin
    -- The first month that has not ended, or that lacks a usable prefix index.
    select min(m.start) at time zone 'UTC' into v_edge
    from generate_series(date_trunc('month', p_from at time zone 'UTC'), now() at time zone 'UTC', '1 month') m (start),
         concat('public.dedup_ledger', to_char(m.start, '_YYYY_MM')) t (name)
    where m.start + interval '1 month' > now() at time zone 'UTC'
       or (to_regclass(t.name) is not null
           and (select i.indisvalid and not i.indcheckxmin from pg_index i
                where i.indexrelid = to_regclass(t.name || '_prefix')) is not true);

    -- Without a month before it, only digests are of use.
    if (v_edge > p_from) is not true or to_regclass(
        'public.dedup_ledger' || to_char((v_edge - interval '1 day') at time zone 'UTC', '_YYYY_MM')) is null
    then
        return dedup_stored_digests(p_digests, p_from, p_until);
    end if;

    -- A numbered key's stem is the text to search for. That of a document ends before the sixth field, the issuer.
    select array_agg(k.h) filter (where k.stem is null),
           array_agg(k.h) filter (where k.stem is not null and exists (
               select from dedup_ledger d
               where d.scope = k.scope and d.key >= k.stem and d.key < k.stem || '0' -- the character after the slash
                 and d.first_seen_at >= p_from and d.first_seen_at < v_edge))
    into v_others, v_numbered
    from (select x.scope collate "C", x.h,
                 case when x.key like 'document:%' then array_to_string((string_to_array(x.key, '/'))[:5], '/')
                      when dedup_numbered(x.key) then x.key end collate "C" as stem
          from unnest(p_scopes, p_keys, p_digests) x (scope, key, h) offset 0) k;

    return v_numbered
        || dedup_stored_digests(v_others, p_from, v_edge)
        || dedup_stored_digests(p_digests, v_edge, p_until);
end
$$;
