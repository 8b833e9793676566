-- Gives each alias row the place, key and counters of its record's primary row, where
-- duplicates are counted. alias_of stays set.
create or replace function dedup_primary_rows(p_lines dedup_line[], p_rows dedup_row[]) returns dedup_row[]
language plpgsql volatile
as $$
declare
    v_found     integer[] := array_fill(0, array[cardinality(p_lines)]); -- per head: its primary row in p_rows
    v_alias     dedup_row;
    v_main      dedup_row; -- its primary row
    same_record boolean;
begin
    for n in 1 .. cardinality(p_rows) loop
        if p_rows[n].alias_of is null then
            v_found[p_rows[n].nth] := n;
        end if;
    end loop;

    for n in 1 .. cardinality(p_rows) loop
        v_alias := p_rows[n];
        continue when v_alias.alias_of is null;

        -- A resend in the same envelope has found the primary row too, which saves a lookup.
        v_main := p_rows[v_found[p_lines[p_lines[v_alias.nth].line].head]];
        same_record :=
            (v_main.key, v_main.first_seen_at, v_main.gate,
             v_main.topic, v_main.partition, v_main.epoch, v_main."offset", v_main.client, v_main.attempt)
            is not distinct from
            (v_alias.alias_of, v_alias.first_seen_at, v_alias.gate,
             v_alias.topic, v_alias.partition, v_alias.epoch, v_alias."offset", v_alias.client, v_alias.attempt);
        if not same_record then
            select d.ctid, d.retry_count, d.drift_count into v_main.place, v_main.retry_count, v_main.drift_count
            from dedup_ledger d
            where d.ctid = any(
                      dedup_places(p_lines[v_alias.nth].scope, v_alias.alias_of, v_alias.first_seen_at, null))
              and d.first_seen_at = v_alias.first_seen_at and d.alias_of is null
              and (d.origin_gate, d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset)
                  is not distinct from (v_alias.gate, v_alias.topic, v_alias.partition, v_alias.epoch, v_alias."offset")
              and (d.origin_client, d.origin_attempt) is not distinct from (v_alias.client, v_alias.attempt)
            limit 1;
        end if;
        continue when v_main.place is null;

        v_alias.key := v_alias.alias_of;
        v_alias.place := v_main.place;
        v_alias.retry_count := v_main.retry_count;
        v_alias.drift_count := v_main.drift_count;
        p_rows[n] := v_alias;
    end loop;

    return p_rows;
end
$$;
