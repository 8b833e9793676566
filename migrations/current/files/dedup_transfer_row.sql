-- Returns the live row of the first file that came under a line's transport ID on its flow, or null.
create or replace function dedup_transfer_row(p_at timestamptz, p_line dedup_line) returns dedup_row
language plpgsql volatile
as $$
declare
    v_from constant timestamptz := p_at - make_interval(hours => 1, secs => p_line.seconds);
    v_file record;
    v_row  dedup_row;
begin
    for v_file in
        select t.row_key, t.row_first
        from dedup_transfers(array[p_line.envelope], v_from, p_at + interval '1 hour') t
        where t.scope = p_line.scope and t.flow = split_part(p_line.account, ':', 2)
        order by t.at, t."offset"
    loop
        v_row := (
            select dedup_as_row(p_line.nth, d.ctid, d) from dedup_ledger d
            where d.ctid = any(dedup_places(p_line.scope, v_file.row_key, v_file.row_first, null))
              and d.first_seen_at = v_file.row_first and d.closed_at is null and d.expires_at > p_at
            limit 1);

        -- On the records' clock, the line's own key can have a live row of another window.
        if v_row.key is not null and not (p_line.record_clock and v_row.key = p_line.key) then
            return v_row;
        end if;
    end loop;
    return null;
end
$$;
