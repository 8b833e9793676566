-- Says whether the ledger has a copy of a file from the same feed that is at most six hours away, by the records'
-- timestamps. Any such copy counts, because a recovery does not restore the order in which they were registered.
create or replace function dedup_loops_in_ledger(p_at timestamptz, p_line dedup_line) returns boolean
language plpgsql volatile
as $$
declare
    v_time  constant timestamptz := coalesce(p_line.record_time, p_at);
    v_from  constant timestamptz := v_time - dedup_loop_pause();
    v_to    constant timestamptz := v_time + dedup_loop_pause();
    -- A record is registered after its timestamp, unless its producer's clock is ahead.
    v_since constant timestamptz := least(v_time, p_at) - dedup_loop_pause() - interval '1 hour';
begin
    -- In a loop, the feed's newest event settles it.
    perform
    from (select s.* from dedup_sighting s where s.feed = p_line.feed and s.seen_at >= v_since
          order by s.seen_at desc offset 0) s
    where (s.reason in ('drift.equal_file', 'feed.repeats') or s.row_key is null and dedup_is_upload(s.reason))
      and coalesce(s.canonical_sha256 = p_line.canonical, s.key = p_line.key) -- a held copy's event has no hash
      and coalesce(s.record_time, s.seen_at) between v_from and v_to
    limit 1;
    if found then
        return true;
    end if;

    perform
    from (select d.* from dedup_ledger d where d.feed = p_line.feed and d.first_seen_at >= v_since
          order by d.first_seen_at desc offset 0) d
    where d.canonical_sha256 = p_line.canonical and coalesce(d.record_time, d.first_seen_at) between v_from and v_to
    limit 1;
    return found;
end
$$;
