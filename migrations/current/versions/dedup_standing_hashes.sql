-- Returns the canonical hash of the version that the consumer has now, for dedup_adds_nothing. That is the last
-- stored delivery of the record's document, or else its first copy. The array is empty if the consumer has none.
-- What the consumer has rejected, or only an observed channel has sent, does not count.
--
-- A redelivered record gets those of all deliveries, because later ones may have followed its verdict.
--
--   p_row, p_head  the stored row, or else the chunk's line that makes it
create or replace function dedup_standing_hashes(
    p_line dedup_line, p_verdict dedup_verdict, p_row dedup_row, p_head dedup_line, p_has_rejection boolean
) returns bytea[]
language plpgsql volatile
as $$
declare
    v_key  constant text := dedup_row_key(p_line, p_verdict);
    v_last dedup_line := p_line; -- with the hashes of that delivery
begin
    if p_row.key is null then
        return array[p_head.canonical];
    elsif not p_verdict.fresh then
        return array(select d.version from dedup_versions(p_line.scope, v_key, p_verdict.row_first) d);
    end if;

    if p_row.drift_count > 0 or p_has_rejection then
        select d.payload, d.mode, d.canonical into v_last.payload, v_last.mode, v_last.canonical
        from dedup_last_delivery(p_line.scope, v_key, p_verdict.row_first, v_key) d;
    end if;

    if found then -- there is a later version
        if p_line.observed_flows is not null and not p_line.observed
           and dedup_only_observed(v_last, v_key, p_verdict.row_first) then
            return '{}';
        end if;
        return array[v_last.canonical];
    end if;

    -- Otherwise it is the first copy, unless that was rejected or only observed.
    if p_has_rejection and exists (
        select from dedup_rejections(p_line.scope, v_key, p_verdict.row_first) r where r.payload = p_row.payload)
    then
        return '{}';
    end if;

    if p_line.observed_flows is not null then -- ask as an equal copy would
        v_last.payload := p_row.payload;
        v_last.mode := p_row.mode;
        v_last.canonical := p_row.canonical;
        p_verdict.status := 'SEEN';
        if dedup_first_only_observed(v_last, p_verdict, p_row) then
            return '{}';
        end if;
    end if;
    return array[p_row.canonical];
end
$$;
