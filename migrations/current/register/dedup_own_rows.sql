-- Returns the rows, also closed ones, that the redelivered lines inserted earlier. It reads each block of
-- 256 offsets once by the index dedup_ledger_origin, because a key may have had any number of rows.
-- The planner inlines it.
create or replace function dedup_own_rows(p_lines dedup_line[], p_redelivered boolean[]) returns table (
    line integer, nth integer, stored dedup_row,
    first_seen_at timestamptz, expires_at timestamptz, window_end timestamptz, closed_by text
)
language sql stable
as $$
    with blocks as (
        -- The redelivered lines of each block, as parallel arrays.
        select l.topic, l.partition, l.epoch, l."offset" / 256 as block, array_agg(l."offset") as offsets,
               array_agg(l.line) as lines, array_agg(l.nth) as nths, array_agg(l.h) as digests
        from unnest(p_lines) l
        where p_redelivered[l.nth] and l.key is not null
        group by 1, 2, 3, 4
    )
    select b.lines[i], b.nths[i], public.dedup_as_row(b.lines[i], d.ctid, d.whole),
           d.first_seen_at, d.expires_at, d.window_end, d.closed_by::text
    from blocks b,
         -- The rows that the block's records have made. The index holds topic, partition and block as one number.
         lateral (select d.ctid, d as whole, d.* from public.dedup_ledger d
                  where uuid_hash_extended(d.origin_topic, d.origin_partition) / 2 + d.origin_offset / 256
                        = uuid_hash_extended(b.topic, b.partition) / 2 + b.block
                    and (d.origin_topic, d.origin_partition, d.origin_epoch) = (b.topic, b.partition, b.epoch)
                  offset 0) d,
         -- The lines with a row's offset: one for each key of its record.
         unnest(array_positions(b.offsets, d.origin_offset)) i
    where d.h = b.digests[i] and (d.key, d.scope) = (p_lines[b.nths[i]].key, p_lines[b.nths[i]].scope)
$$;
