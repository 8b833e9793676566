-- Gives each alias row the place, key and counters of its record's primary row, where
-- duplicates are counted. alias_of stays set.
create or replace function dedup_primary_rows_1(p_lines dedup_line_2[], p_rows dedup_row_1[]) returns dedup_row_1[]
language plpgsql volatile
as $$
declare
    v_found     integer[] := array_fill(0, array[cardinality(p_lines)]); -- per head: its primary row in p_rows
    a           dedup_row_1; -- an alias row
    p           dedup_row_1; -- its primary row
    same_record boolean;
begin
    for n in 1 .. cardinality(p_rows) loop
        if p_rows[n].alias_of is null then
            v_found[p_rows[n].nth] := n;
        end if;
    end loop;

    for n in 1 .. cardinality(p_rows) loop
        a := p_rows[n];
        continue when a.alias_of is null;

        -- A resend in the same envelope has found the primary row too, which saves a lookup.
        p := p_rows[v_found[p_lines[p_lines[a.nth].line].head]];
        same_record :=
            (p.key, p.first_seen_at, p.gate, p.topic, p.partition, p.epoch, p."offset", p.client, p.attempt)
            is not distinct from
            (a.alias_of, a.first_seen_at, a.gate, a.topic, a.partition, a.epoch, a."offset", a.client, a.attempt);
        if not same_record then
            select d.ctid, d.retry_count, d.drift_count into p.place, p.retry_count, p.drift_count
            from dedup_ledger d
            where d.ctid = any(dedup_places_1(p_lines[a.nth].scope, a.alias_of, a.first_seen_at, null))
              and d.first_seen_at = a.first_seen_at and d.alias_of is null
              and (d.origin_gate, d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset)
                  is not distinct from (a.gate, a.topic, a.partition, a.epoch, a."offset")
              and (d.origin_client, d.origin_attempt) is not distinct from (a.client, a.attempt)
            limit 1;
        end if;
        continue when p.place is null;

        a.key := a.alias_of;
        a.place := p.place;
        a.retry_count := p.retry_count;
        a.drift_count := p.drift_count;
        p_rows[n] := a;
    end loop;

    return p_rows;
end
$$;
