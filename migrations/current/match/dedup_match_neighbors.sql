-- Finds the numbered documents that would be NEW, although they may have been delivered under another key:
--
--     invoice 7 passes over acme:as2, and comes again over acme:van, which is no channel
--     invoice 8 of 28 December is printed again with the date of 5 January
--
-- That delivery's row is the document's neighbor. Returns one verdict for each such line, whose field matched is
-- 'SCOPE KEY' of the neighbor, or null if there are none. The caller registers the chunk again with those lines
-- led there and held_as set, so that it has that scope's lock too. If such a line then misses its row, it gets a
-- verdict without matched, and returns to its own keys.
--
-- A chunk with peers has locked its tenants' shared scopes, so no other flow registers the document meanwhile.
create or replace function dedup_match_neighbors(
    p_at timestamptz, p_lines dedup_line[], p_redelivered boolean[], p_verdicts dedup_verdict[]
) returns dedup_verdict[]
language plpgsql volatile
as $$
declare
    v_own       text[];  -- with v_peers, v_other and v_window, as in dedup_find_neighbors
    v_peers     text[];
    v_other     text[];
    v_window    integer;
    v_unshared  boolean; -- a document is outside the scopes of the channels
    v_has_peers boolean; -- there is another scope to look in
    v_near_turn boolean; -- a line has other_year
    v_led       boolean; -- a line has held_as

    v_heads     integer[] := array_fill(null::integer, array[cardinality(p_lines)]);
    v_matched   text[];
    v_found     text[];
    v_rekeyed   dedup_verdict[];
    v           dedup_verdict;
    this        dedup_line;
    n           integer;
begin
    -- 1. Where is there to look? For a tenant with only channels, and away from the turn of the year, nowhere.
    select array_agg(g.scope), array_agg(g.peers), bool_or(g.near_turn), bool_or(g.led),
           bool_or(not dedup_is_shared(g.scope))
    into v_own, v_peers, v_near_turn, v_led, v_unshared
    from (select z.scope, z.peers,
                 bool_or(z.other_year is not null) as near_turn, bool_or(z.held_as is not null) as led
          from unnest(p_lines) z
          where z.kind not like 'file%' and z.alias_of is null
          group by 1, 2) g;
    if v_own is null then
        return null;
    end if;
    if v_unshared then
        perform dedup_note_documents(v_own);
    end if;

    select array_agg(g.scope), array_agg(g.peers), array_agg(o.scope), max(o.max_window), bool_or(o.scope <> g.scope)
    into v_own, v_peers, v_other, v_window, v_has_peers
    from unnest(v_own, v_peers) g (scope, peers),
         lateral (select s.scope::text, s.max_window from dedup_scope s where s.scope = g.scope
                  union all
                  select p.* from dedup_peer_scopes(p_at, g.scope, g.peers) p where g.peers is not null) o;
    if not (v_near_turn or v_has_peers or v_led) then
        return null;
    end if;

    -- 2. Look.
    foreach v in array p_verdicts loop
        v_heads[v.line] := case when v.hit = 0 then coalesce(v.head, 0) else 0 end;
        v_matched[v.line] := v.matched;
    end loop;
    v_found := dedup_find_neighbors(p_at, p_lines, v_heads, v_own, v_peers, v_other, v_window);

    -- 3. A redelivered record stays with the neighbor that its event names, although it may have a row by now.
    foreach n in array coalesce(array_positions(p_redelivered, true), '{}') loop
        this := p_lines[n];
        continue when coalesce(this.peers, this.other_year) is null or this.held_as is not null;
        v_found[n] := coalesce((
            select e.scope || ' ' || coalesce(e.matched, e.key)
            from dedup_event_at(this.topic, this.partition, this."offset") e
            where e.key = this.key and e.origin_epoch = this.epoch
              and (dedup_neighbor_reason(e.reason) or e.reason = 'drift.repeated')
              and (e.scope <> this.scope or dedup_of_other_year(this, e.matched))), v_found[n]);
    end loop;

    -- 4. Answer.
    if not v_led and cardinality(array_remove(v_found, null)) = 0 then
        return null;
    end if;
    foreach this in array p_lines loop
        exit when this.alias_of is not null;
        if this.held_as is null then
            continue when v_found[this.line] is null;
        else
            continue when v_heads[this.line] is not null
                and (this.other_year is null or v_matched[this.line] is not null);
        end if;

        v := null;
        v.line := this.line;
        v.head := this.line;
        v.matched := v_found[this.line];
        v.reason := case when dedup_of_other_year(this, split_part(v.matched, ' ', 2))
                         then 'drift.other_year' else 'drift.other_flow' end;
        v_rekeyed := array_append(v_rekeyed, v);
    end loop;
    return v_rekeyed;
end
$$;
