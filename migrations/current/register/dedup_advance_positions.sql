-- Advances the positions that dedup_lock_positions has locked: the decided offset (d_), and the committed offset
-- (w_) with its output end offsets. Each is a pair of leader epoch and offset, and only grows.
create or replace function dedup_advance_positions(p_at timestamptz, p_advances dedup_advance[]) returns void
language plpgsql volatile
as $$
begin
    update dedup_position p
    set seq = p.seq + 1, updated_at = p_at,
        d_epoch = greatest(p.d_epoch, i.new_epoch),
        d_offset = case when (p.d_epoch, p.d_offset) < (i.new_epoch, i.new_offset) then i.new_offset
                        else p.d_offset end,
        w_epoch = greatest(p.w_epoch, i.w_epoch),
        w_offset = case when (p.w_epoch, p.w_offset) < (i.w_epoch, i.w_offset) then i.w_offset else p.w_offset end,
        outputs = case when (p.w_epoch, p.w_offset) < (i.w_epoch, i.w_offset) then i.outputs::jsonb else p.outputs end
    from unnest(p_advances) i
    where p.topic_id = i.topic and p.partition = i.partition;
end
$$;
