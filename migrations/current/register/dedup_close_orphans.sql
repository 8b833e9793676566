-- Closes orphans: live rows whose record lies in a gap, so it was never committed and will
-- not be redelivered. The first line with the key does so, unless the row is its own.
--
--   p_expired  from dedup_redelivery; these lines are not compared with live rows
--   live       the live rows; returned without the orphans
--   orphans    the lines that closed one
create or replace function dedup_close_orphans(
    p_at timestamptz, p_lines dedup_line[], p_expired dedup_row[], inout live dedup_row[], out orphans integer[]
)
language plpgsql volatile
as $$
declare
    v_row    dedup_row;
    v_first  dedup_line;
    v_closed integer[];
begin
    for v_row in
        select r.* from unnest(live) r
        where exists (select from dedup_gap g
                      where g.topic_id = r.topic and g.partition = r.partition
                        and (g.from_epoch, g.from_offset) <= (r.epoch, r."offset")
                        and (r.epoch, r."offset") < (g.to_epoch, g.to_offset) offset 0)
    loop
        select l.* into v_first from unnest(p_lines) l
        where l.head = v_row.nth and l.line not in (select e.nth from unnest(p_expired) e) order by l.line limit 1;
        continue when not found or (v_row."offset", v_row.epoch, v_row.partition, v_row.topic)
                                   = (v_first."offset", v_first.epoch, v_first.partition, v_first.topic);

        update dedup_ledger d set closed_at = p_at, closed_by = 'orphan'
        where d.ctid = v_row.place and d.first_seen_at = v_row.first_seen_at;
        v_closed := v_closed || v_row.nth;
        orphans := orphans || v_first.line;
    end loop;

    if v_closed is not null then
        live := array(select r from unnest(live) r where r.nth <> all(v_closed));
    end if;
end
$$;
