-- A step of dedup_learn: locks and returns the position. Raises DL002 unless it is as the session left it.
create or replace function dedup_learn_lock_position(
    p_topic uuid, p_partition integer, p_claim uuid, p_known_seq bigint, p_known_epoch integer, p_known_offset bigint
) returns dedup_position
language plpgsql volatile
as $$
declare
    v_position dedup_position;
    is_fenced  boolean;
    went_back  boolean;
begin
    select * into v_position from dedup_position p
    where p.topic_id = p_topic and p.partition = p_partition for no key update;

    is_fenced := not found or v_position.claim <> p_claim or v_position.timeline <> dedup_timeline();
    went_back := v_position.seq < p_known_seq
        or (v_position.d_epoch, v_position.d_offset) < (p_known_epoch, p_known_offset);
    if is_fenced or went_back then
        raise exception 'claim, timeline, seq or D is not what the session left' using errcode = 'DL002';
    end if;
    return v_position;
end
$$;
