-- Returns the latest live row of each distinct key. Liveness is tested first, or a closed
-- row would hide a live one. p_windows comes from dedup_lock_scopes; a scope with null is left out.
-- A document without a row gets its oldest one with or without its issuer.
--
-- A Kafka record without a live row gets one that has ended only after its timestamp. So a resend is held however
-- long it has waited in its topic.
create or replace function dedup_live_rows(p_at timestamptz, p_lines dedup_line[], p_windows integer[])
returns dedup_row[]
language plpgsql volatile
as $$
declare
    -- Windows above 62 days get their own pass, or one scope with 400 days would make
    -- every other scope probe 14 months.
    c_short   constant integer := 62 * 24 * 60 * 60;
    c_sample  constant integer := 50; -- the keys that tell whether a chunk has numbered documents
    v_until   constant timestamptz := dedup_horizon(p_at);
    -- An older timestamp counts as this one, or a producer's old timestamps would make each chunk probe all months.
    v_oldest  constant timestamptz := case when p_lines[1].topic is null then p_at else p_at - interval '31 days' end;
    v_written timestamptz; -- of the oldest record
    v_long    boolean;
    v_from    timestamptz;
    v_nth     integer[];
    v_h       bigint[];
    by_number boolean;
    v_found   bigint[];
    v_rows    dedup_row[] := '{}';
begin
    for v_long, v_from in
        select w > c_short, p_at - make_interval(secs => max(w)) - interval '1 hour'
        from unnest(p_windows) w
        where w is not null
        group by 1
    loop
        -- The first line of each key, in the scopes of this pass.
        select array_agg(l.nth), array_agg(l.h), min(nullif(p_lines[l.nth].record_time, 'epoch'))
        into v_nth, v_h, v_written
        from dedup_heads(p_lines) l
        where l.head = l.nth and (p_windows[l.scope_nth] > c_short) = v_long;
        v_from := v_from - (p_at - greatest(dedup_window_start(v_written, p_at), v_oldest));

        -- Most keys are new, so first ask only which digests are stored.
        by_number := v_from < date_trunc('month', p_at, 'UTC')
            and exists (select from unnest(v_nth[:c_sample]) n where dedup_numbered(p_lines[n].key));
        if by_number then
            select dedup_candidates(array_agg(p_lines[n].scope), array_agg(p_lines[n].key), v_h, v_from, v_until)
            into v_found
            from unnest(v_nth) n;
        else
            v_found := dedup_stored_digests(v_h, v_from, v_until);
        end if;
        continue when cardinality(v_found) = 0;

        v_rows := v_rows || array(
            select distinct on (l.nth) x.stored
            from unnest(v_nth, v_h) l (nth, h),
                 lateral (select dedup_as_row(l.nth, d.ctid, d) as stored, d.first_seen_at, d.origin_offset,
                                 d.key = p_lines[l.nth].key as own, d.expires_at > p_at as live
                          from dedup_ledger d
                          where d.h = l.h and d.first_seen_at >= v_from and d.first_seen_at < v_until
                            and d.closed_at is null and d.scope = p_lines[l.nth].scope
                            and (d.expires_at > p_at or coalesce(d.window_end, d.expires_at) > greatest(
                                     dedup_window_start(p_lines[l.nth].record_time, p_at), v_oldest))
                            and (d.key = p_lines[l.nth].key
                                 or dedup_same_document(d.key, p_lines[l.nth].key)
                                    and coalesce(p_lines[l.nth].alias_of, p_lines[l.nth].kind) is not null)
                          offset 0) x
            where (l.h in (select unnest(v_found))) is true -- IS TRUE makes it a hashed subplan, not a join
            -- The newest row with exactly this key, or else the oldest with or without the issuer.
            order by l.nth, x.live desc, case when x.own then x.first_seen_at end desc nulls last,
                     x.first_seen_at, x.origin_offset);
    end loop;

    return v_rows;
end
$$;
