-- Handles records with the dedup-attempt header: a gateway registered the message through
-- the API and then produced it to Kafka. If that attempt owns the live row of one of the
-- record's keys, the row is closed, so the record is NEW. A second record with the same
-- attempt is a duplicate of the first. A correction is taken over in the same way.
--
--   p_takeovers  per line: "client/attempt" of the API request, or null
--   p_starts, p_since  see dedup_record_clock. A lagging record also closes a row that has
--                expired since, or it would be a duplicate of its own registration.
create or replace function dedup_takeover(
    p_at timestamptz, p_lines dedup_line[], p_windows integer[], p_takeovers text[],
    p_starts timestamptz[], p_since timestamptz
) returns void
language plpgsql volatile
as $$
declare
    v_window constant interval := make_interval(secs => (select max(w) from unnest(p_windows) w));
    v_from   constant timestamptz := least(p_since, p_at - v_window - interval '1 hour');
begin
    update dedup_ledger d set closed_at = p_at, closed_by = 'taken_over'
    from (select l.h, l.key, l.scope, p_takeovers[l.line] as attempt, coalesce(p_starts[l.line], p_at) as start
          from unnest(p_lines) l) x
    where x.attempt is not null and d.h = x.h and d.first_seen_at >= v_from and d.key = x.key and d.scope = x.scope
      and d.closed_at is null and d.expires_at > x.start
      and d.origin_gate = dedup_gate_api() and d.origin_client || '/' || d.origin_attempt = x.attempt;

    perform from unnest(p_lines) l, dedup_return_version(l.scope, l.key, p_takeovers[l.nth])
    where p_takeovers[l.nth] is not null;
end
$$;
