-- Returns the events of one row, without reading those of its key's other rows. The planner inlines it, and leaves
-- out the packs if the caller's conditions on place, row_key, matched, status, state or reason exclude them.
--
--   p_scope, p_key, p_first  the row: ledger scope, primary key, first_seen_at
--   place, version           the event's ctid and xmin, or null if it is packed
--   event                    all its columns
create or replace function dedup_row_events(p_scope text, p_key text, p_first timestamptz) returns table (
    place tid, version xid, seen_at timestamptz, key text, row_key text, matched text,
    status text, state text, reason text,
    origin_topic uuid, origin_partition integer, origin_epoch integer, origin_offset bigint, event dedup_sighting
)
language sql stable
as $$
    select * from public.dedup_row_events_in(p_scope, p_key, p_first, '-infinity', 'infinity')
$$;
