-- Returns the original answers to retried API attempts, even if the row has expired or a
-- Kafka record took it over. Otherwise a client whose NEW was lost could get SEEN from a
-- later row, and nobody would process its message.
--
-- Withdrawn, reopened and undeliverable rows give no such answer. Answers are kept for
-- 14 days, those of live rows until they expire, and those of duplicates as long as their event.
create or replace function dedup_retries(
    p_at timestamptz, p_lines dedup_line[], p_windows integer[], p_named boolean[]
) returns dedup_retry[]
language plpgsql volatile
as $$
declare
    c_new    constant smallint := 1;
    c_seen   constant smallint := 2;
    c_drift  constant smallint := 3;
    v_window constant interval := make_interval(secs => (select max(w) from unnest(p_windows) w));
    v_kept   constant timestamptz := p_at - interval '14 days';
    v_from   constant timestamptz := least(p_at - v_window, v_kept) - interval '1 hour';
    v_until  constant timestamptz := dedup_horizon(p_at);
    v_found  dedup_retry[];
    e        record;
begin
    -- An attempt that was NEW has a row.
    v_found := array(
        select distinct on (l.line) row(l.line, c_new, null, 0, null, x.stored)::dedup_retry
        from unnest(p_lines) l,
             lateral (select dedup_as_row(l.line, d.ctid, d) as stored, d.first_seen_at from dedup_ledger d
                      where d.h = l.h and d.first_seen_at >= v_from and d.first_seen_at < v_until
                        and d.key = l.key and d.scope = l.scope
                        and d.origin_gate = dedup_gate_api()
                        and d.origin_client = l.client and d.origin_attempt = l.attempt
                        and (d.closed_at is null or d.closed_by in ('taken_over', 'learned'))
                      offset 0) x
        where p_named[l.nth]
        order by l.line, x.first_seen_at desc);

    -- An attempt that was a duplicate has an event.
    for e in
        select distinct on (l.line) l.line, l.scope, x.*
        from unnest(p_lines) l,
             lateral (select s.seen_at, s.status, s.reason, s.matched, s.origin_offset, s.row_first_seen_at,
                             coalesce(s.row_key, s.key) as row_key
                      from dedup_sighting s
                      where s.scope = l.scope and s.key = l.key and s.seen_at >= v_kept
                        and s.status in ('SEEN', 'DRIFT')
                        and s.origin_gate = dedup_gate_api()
                        and s.origin_client = l.client and s.origin_attempt = l.attempt
                      offset 0) x
        where p_named[l.nth] and l.line <> all(array(select f.line from unnest(v_found) f))
        order by l.line, x.seen_at desc
    loop
        v_found := v_found || array(
            with so_far as (
                select count(*) as repeat from dedup_row_events(e.scope, e.row_key, e.row_first_seen_at) r
                where r.seen_at >= e.row_first_seen_at - interval '1 hour' and r.status in ('SEEN', 'DRIFT')
                  and (r.seen_at < e.seen_at or r.seen_at = e.seen_at and r.origin_offset <= e.origin_offset)
            )
            select row(e.line, case e.status when 'SEEN' then c_seen else c_drift end, e.reason, so_far.repeat,
                       e.matched, dedup_as_row(e.line, d.ctid, d))::dedup_retry
            from dedup_ledger d, so_far
            where d.h = dedup_digest(e.scope, e.row_key) and d.key = e.row_key and d.scope = e.scope
              and d.first_seen_at = e.row_first_seen_at
              and (d.closed_at is null or d.closed_by in ('taken_over', 'learned'))
            limit 1);
    end loop;

    return v_found;
end
$$;
