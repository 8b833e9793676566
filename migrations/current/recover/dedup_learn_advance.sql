-- A step of dedup_learn: moves the position to the batch's end, and returns its sequence number and decided offset.
-- Neither offset ever decreases, even if a batch is repeated.
create or replace function dedup_learn_advance(
    p_now timestamptz, p_topic uuid, p_partition integer, p_seq bigint, p_epoch integer, p_offset bigint,
    p_outputs text, out seq bigint, out d_epoch integer, out d_offset bigint
)
language plpgsql volatile
as $$
begin
    update dedup_position p
    set seq = greatest(p.seq, p_seq) + 1,
        updated_at = p_now,
        d_epoch = case when (p.d_epoch, p.d_offset) < (p_epoch, p_offset) then p_epoch else p.d_epoch end,
        d_offset = case when (p.d_epoch, p.d_offset) < (p_epoch, p_offset) then p_offset else p.d_offset end,
        w_epoch = case when (p.w_epoch, p.w_offset) < (p_epoch, p_offset) then p_epoch else p.w_epoch end,
        w_offset = case when (p.w_epoch, p.w_offset) < (p_epoch, p_offset) then p_offset else p.w_offset end,
        outputs = case when (p.w_epoch, p.w_offset) <= (p_epoch, p_offset) then p_outputs::jsonb else p.outputs end
    where p.topic_id = p_topic and p.partition = p_partition
    returning p.seq, p.d_epoch, p.d_offset into seq, d_epoch, d_offset;
end
$$;
