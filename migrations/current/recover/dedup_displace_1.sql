-- Makes room for a row that recovery restores. Its record is in clean, so it replaces the rows
-- of its key that others inserted after the loss, and that would have been its duplicates.
-- p_end is null for a row on the ledger's clock.
create or replace function dedup_displace_1(
    p_now timestamptz, p_scope text, p_h bigint, p_key text, p_first timestamptz, p_expires timestamptz, p_time timestamptz, p_end timestamptz
) returns void
language plpgsql volatile
as $$
declare
    v_start constant timestamptz := dedup_window_start_1(p_time, p_first);
begin
    if p_end is not null and not dedup_untimed_1(p_scope, v_start) then
        update dedup_ledger d set closed_at = p_now, closed_by = 'learned'
        where d.h + 0 = p_h and d.window_end > v_start
          and d.window_end < p_end + (select make_interval(secs => s.max_window) from dedup_scope s where s.scope = p_scope)
          and (d.key, d.scope) is not distinct from (p_key, p_scope) and d.closed_at is null and dedup_window_start_1(d.record_time, d.first_seen_at) < p_end;
        return;
    end if;
    update dedup_ledger d set closed_at = p_now, closed_by = 'learned'
    where d.h = p_h and d.key = p_key and d.scope = p_scope and d.closed_at is null
      and case when p_end is null and d.window_end is null then least(p_expires, d.expires_at) > p_now
               else dedup_window_start_1(d.record_time, d.first_seen_at) < coalesce(p_end, dedup_window_end_1(p_time, p_first, p_expires))
                    and v_start < coalesce(d.window_end, dedup_window_end_1(d.record_time, d.first_seen_at, d.expires_at)) end;
    if p_end > p_now then
        -- The loss may have undone dedup_record_clock_1, and a key has only one live row.
        update dedup_ledger d
        set window_end = dedup_window_end_1(d.record_time, d.first_seen_at, d.expires_at),
            expires_at = greatest(dedup_window_end_1(d.record_time, d.first_seen_at, d.expires_at), d.first_seen_at + interval '1 microsecond')
        where d.h = p_h and d.key = p_key and d.scope = p_scope and d.closed_at is null and d.window_end is null and d.expires_at > p_now;
    end if;
end
$$;
