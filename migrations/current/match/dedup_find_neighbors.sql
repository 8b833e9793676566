-- A step of dedup_match_neighbors: returns, by line, 'SCOPE KEY' of the neighbor of each line that has no stored row.
--
--   p_heads  by line: null if it is about to insert a row, 0 if it has a stored one, or else the line that it repeats
--   p_own, p_peers, p_other  parallel: a scope and peers that lines have, and one scope to look in
--   p_window  the longest of those scopes, in seconds
create or replace function dedup_find_neighbors(
    p_at timestamptz, p_lines dedup_line[], p_heads integer[],
    p_own text[], p_peers text[], p_other text[], p_window integer
) returns text[]
language plpgsql volatile
as $$
declare
    v_oldest  constant timestamptz := p_at - interval '31 days'; -- as in dedup_live_rows
    v_until   constant timestamptz := dedup_horizon(p_at);
    v_aliases constant text[] := dedup_aliases(p_lines);
    v_from    timestamptz;

    -- The keys to look up, each with its line and scope.
    v_lines   integer[];
    v_scopes  text[];
    v_keys    text[];
    v_digests bigint[];

    v_stored  bigint[]; -- the digests that may have a row
    v_chunk   bigint[]; -- the digests of the lines
    v_found   text[] := array_fill(null::text, array[cardinality(p_lines)]);
    v_met     text;
    same_year boolean;
    this      dedup_line;
    n         integer;
begin
    select array_agg(l.line), array_agg(o.scope), array_agg(k.key),
           array_agg(coalesce(case when o.scope = l.scope then k.h end, dedup_digest(o.scope, k.key))),
           greatest(dedup_window_start(min(l.record_time), p_at), v_oldest)
               - make_interval(hours => 1, secs => p_window)
    into v_lines, v_scopes, v_keys, v_digests, v_from
    from (select (z).line, (z).scope, (z).peers, (z).key, (z).h, (z).other_year, (z).other_year_h, (z).record_time,
                 (z).dated, dedup_invoice_name(v_aliases[(z).line]) as name
          from (select unnest(p_lines) as z) a
          where coalesce((z).peers, (z).other_year) is not null and (z).held_as is null
            and p_heads[(z).line] is distinct from 0
          offset 0) l,
         unnest(p_own, p_peers, p_other) o (own, peers, scope),
         lateral (values (l.key, l.h), (l.other_year, l.other_year_h),
                         (case when o.scope <> l.scope then l.name end, null), -- it has no row in its own scope
                         (dedup_other_year_name(l.name, l.other_year, l.dated), null)) k (key, h)
    where o.own = l.scope and o.peers is not distinct from l.peers
      and k.key is not null and (o.scope, k.key) <> (l.scope, l.key);
    if v_lines is null then
        return v_found;
    end if;

    v_stored := dedup_candidates(v_scopes, v_keys, v_digests, v_from, v_until);
    v_chunk := array(select (unnest(p_lines)).h);

    -- In poll order, and for each line its own year first.
    foreach n in array array(
        select x.n from unnest(v_digests) with ordinality x (h, n)
        where (x.h in (select unnest(v_stored || v_chunk))) is true
        order by v_lines[x.n], v_keys[x.n] <> p_lines[v_lines[x.n]].key, v_scopes[x.n] collate "C")
    loop
        this := p_lines[v_lines[n]];
        continue when v_found[this.line] is not null;
        continue when p_heads[this.line] > 0 and v_found[p_heads[this.line]] is null; -- its own key gets a row

        same_year := not dedup_of_other_year(this, v_keys[n]);

        -- A row from before its date was stored counts as dated on its arrival.
        select d.key into v_met
        from dedup_ledger d
        where d.h = v_digests[n] and d.first_seen_at >= v_from and d.first_seen_at < v_until
          and d.scope = v_scopes[n] and dedup_same_document(d.key, v_keys[n]) and d.document_kind is not null
          and d.closed_at is null and d.expires_at > greatest(dedup_window_start(this.record_time, p_at), v_oldest)
          and dedup_neighbor_of(this, same_year, d.scope, d.flow, coalesce(
                  d.document_date, (dedup_window_start(d.record_time, d.first_seen_at) at time zone 'UTC')::date))
          and not exists (select from dedup_in_gap(d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset))
          and dedup_nothing_stands(d.scope, coalesce(d.alias_of, d.key), d.first_seen_at) is null
        order by d.first_seen_at
        limit 1;

        if not found then -- an earlier line may be about to insert that row
            select e.key into v_met
            from unnest(array_positions(v_chunk, v_digests[n])) i,
                 lateral (select (p_lines[i]).*) e
            where e.line < this.line and p_heads[e.line] is null and v_found[e.line] is null and e.held_as is null
              and e.scope = v_scopes[n] and dedup_same_document(e.key, v_keys[n]) and e.kind is not null
              and dedup_neighbor_of(this, same_year, e.scope, split_part(e.account, ':', 2), e.dated::date)
            limit 1;
        end if;
        v_found[this.line] := v_scopes[n] || ' ' || v_met;
    end loop;

    return v_found;
end
$$;
