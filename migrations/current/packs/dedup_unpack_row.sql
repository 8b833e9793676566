-- Unpacks a row's events from p_since on.
--
--   p_scope, p_key, p_first  the row: ledger scope, primary key, first_seen_at
create or replace function dedup_unpack_row(p_scope text, p_key text, p_first timestamptz, p_since timestamptz)
returns void
language plpgsql volatile
as $$
begin
    perform dedup_unpack(e.origin_topic, e.origin_partition, e.origin_epoch, e.origin_offset)
    from dedup_row_events(p_scope, p_key, p_first) e
    where e.place is null and e.seen_at >= p_since;
end
$$;
