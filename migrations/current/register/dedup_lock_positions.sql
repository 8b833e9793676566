-- Locks the positions of a chunk's partitions, and raises DL002 if the session is fenced.
--
--   seqs         the next sequence number per partition
--   redelivered  per element of p_lines: it lies below the decided offset; null if none does
create or replace function dedup_lock_positions(
    p_advances dedup_advance[], p_lines dedup_line[], out seqs bigint[], out redelivered boolean[]
)
language plpgsql volatile
as $$
declare
    v_timeline constant integer := dedup_timeline();
    v_valid    integer;
    v_below    boolean;
begin
    select count(*) filter (where not x.stale), array_agg(x.seq + 1), bool_or(x.below) into v_valid, seqs, v_below
    from (select p.seq, (i.min_epoch, i.min_offset) < (p.d_epoch, p.d_offset) as below,
                 p.claim <> i.claim or p.timeline <> v_timeline or p.seq < i.seq
                     or (p.d_epoch, p.d_offset) < (i.d_epoch, i.d_offset) as stale
          from unnest(p_advances) i join dedup_position p on p.topic_id = i.topic and p.partition = i.partition
          order by p.topic_id, p.partition
          for no key update of p) x;

    if v_valid <> cardinality(p_advances) then
        raise exception 'claim, timeline, seq or D of % of % partitions is not what the session left',
            cardinality(p_advances) - v_valid, cardinality(p_advances) using errcode = 'DL002';
    end if;

    if v_below then
        redelivered := array(
            select (select (l.epoch, l."offset") < (p.d_epoch, p.d_offset) from dedup_position p
                    where p.topic_id = l.topic and p.partition = l.partition)
            from unnest(p_lines) l order by l.nth);
    end if;
end
$$;
