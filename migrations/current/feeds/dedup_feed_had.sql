-- Says whether a file equals an earlier one of its own feed, and not only another feed's.
--
--   p_row, p_head  the stored row, or else the chunk's line that makes it
create or replace function dedup_feed_had(p_line dedup_line, p_row dedup_row, p_head dedup_line) returns boolean
language plpgsql volatile
as $$
begin
    if p_row.key is null then
        return p_head.feed is not distinct from p_line.feed;
    end if;

    return exists (
        select from dedup_ledger d
        where d.ctid = p_row.place and d.first_seen_at = p_row.first_seen_at and (d.feed = p_line.feed) is true
    ) or exists (
        select from dedup_row_events(p_line.scope, p_row.key, p_row.first_seen_at) e
        where e.place is not null -- no file is packed
          and (e.event).feed = p_line.feed and e.key = p_line.key
          and (e.status = 'SEEN' or (e.event).canonical_sha256 = p_line.canonical)
    ) or exists ( -- a copy that an earlier answer has delivered left no event
        select from dedup_ledger d
        where d.feed = p_line.feed and d.first_seen_at >= p_row.first_seen_at
          and (d.canonical_sha256 = p_line.canonical) is true);
end
$$;
