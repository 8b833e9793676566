-- Returns the live row that each redelivered record had the first time, so that it gets the same verdict again.
-- Its keys alone might lead it to another row by now.
-- p_hit maps a key's head to its live row in p_stored, or to 0.
--
-- Its own row comes first. It has another's as well only after a recovery:
--
--     PostgreSQL loses A, which is in clean with the key a1
--     B (p2, a1) is registered; C (p2) is SEEN of B
--     recovery returns a1 to A; B is redelivered and must stay NEW, or p2 never reaches clean
--
-- A duplicate stays with the row that its event names:
--
--     B (p2, a1) is a duplicate of A (p1, a1), and its batch is aborted
--     C (p2) is NEW; B is redelivered, and C's row might give it another verdict
create or replace function dedup_earlier_matches(
    p_gate smallint, p_lines dedup_line[], p_redelivered boolean[], p_stored dedup_row[], p_hit integer[]
) returns dedup_match[]
language plpgsql volatile
as $$
begin
    return array(
        select distinct on (l.line) row(l.line, null, p_hit[l.head], x.matched)::dedup_match
        from unnest(p_lines) l,
             lateral (select (p_stored[p_hit[l.head]]).*) r,
             -- The lowest rank wins. 1: the record has made the row.
             lateral (select 1 as rank, null as matched
                      where (r."offset", r.epoch, r.partition, r.topic, r.gate, r.client, r.attempt)
                            is not distinct from
                            (l."offset", l.epoch, l.partition, l.topic, p_gate, l.client, l.attempt)
                      union all
                      -- 2: its event names the row and this key. 3: it names the row, and another of its keys.
                      select case when l.key = coalesce(s.matched, s.key) then 2 else 3 end,
                             case when l.alias_of is not null or r.alias_of is not null then l.key end
                      from dedup_event_of(l.scope, coalesce(l.alias_of, l.key), l.payload,
                                            l.topic, l.partition, l.epoch, l."offset") s
                      where p_redelivered[l.nth] and s.status in ('SEEN', 'DRIFT')
                        and s.row_first_seen_at = r.first_seen_at and coalesce(s.row_key, s.key) = r.key
                      offset 0) x
        where p_hit[l.head] > 0
        order by l.line, x.rank, l.nth);
end
$$;
