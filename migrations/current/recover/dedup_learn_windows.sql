-- A step of dedup_learn: makes each scope look back far enough for the windows of its outputs.
-- For ledger_until, see dedup_record_clock.
create or replace function dedup_learn_windows(p_outputs dedup_output[]) returns void
language plpgsql volatile
as $$
begin
    update dedup_scope s
    set max_window = greatest(s.max_window, x.seconds),
        ledger_until = case when x.untimed then null when s.max_window = 0 then '-infinity' else s.ledger_until end
    from (select o.scope,
                 bool_or(o.status = 'NEW' and o.window_end is null) as untimed,
                 ceil(extract(epoch from max(coalesce(
                     o.window_end - dedup_window_start(o.record_time, o.first_seen_at),
                     o.expires_at - o.first_seen_at))))::integer as seconds
          from unnest(p_outputs) o
          where o.scope is not null
          group by o.scope) x
    where s.scope = x.scope and (s.max_window < x.seconds or (x.untimed and s.ledger_until is not null));
end
$$;
