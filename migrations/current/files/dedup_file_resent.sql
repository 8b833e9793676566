-- Says whether a file that has the contents of its row's first copy is known to be a resend.
--
--   A file of an unknown type (kind 'file') is a resend if an earlier upload had its transport ID.
--   A file of the class once (kind 'file.once') is a resend if an earlier upload had its sender.
--
-- An upload is the first copy, or a later copy that was not itself taken for a resend. A file's envelope is its
-- transport ID.
--
--   p_row, p_head  the stored row, or else the chunk's line that makes it
--   p_again        an earlier line of the chunk has met the row with the same ID, or for once the same sender
create or replace function dedup_file_resent(
    p_gate smallint, p_at timestamptz, p_line dedup_line, p_row dedup_row, p_head dedup_line, p_again boolean
) returns boolean
language plpgsql volatile
as $$
declare
    v_flow         constant text := split_part(p_line.account, ':', 2);
    v_first_id     text := p_head.envelope;
    v_first_flow   text := split_part(p_head.account, ':', 2);
    v_first_sender text := p_head.sent_by;
begin
    if p_line.envelope is null and p_line.kind = 'file' then
        return false;
    elsif p_again then
        return true;
    end if;

    if p_row.key is not null then
        select d.envelope, d.flow, d.sent_by into v_first_id, v_first_flow, v_first_sender
        from dedup_ledger d where d.ctid = p_row.place and d.first_seen_at = p_row.first_seen_at;
    end if;

    if p_line.kind = 'file.once' then
        return not dedup_other_sender(
            v_flow, p_line.sent_by, p_line.envelope, v_first_flow, v_first_sender, v_first_id
        ) or exists (
            select from dedup_row_events(p_line.scope, p_row.key, p_row.first_seen_at) e
            where e.reason = 'drift.equal_file' and e.key = p_line.key
              and dedup_sender_id((e.event).flow, (e.event).sent_by, (e.event).envelope)
                  = dedup_sender_id(v_flow, p_line.sent_by, p_line.envelope));
    end if;

    -- The times only limit the search to the row's life. Each has an hour to spare, because an event can be older
    -- than its row, or newer than p_at, as after the clock went back.
    return (v_first_id = p_line.envelope and v_first_flow = v_flow) is true or exists (
        select from dedup_transfers(
            array[p_line.envelope], p_row.first_seen_at - interval '1 hour', p_at + interval '1 hour') t
        where (t.scope, t.flow, t.key) = (p_line.scope, v_flow, p_line.key)
          and (t.row_key, t.row_first) = (p_row.key, p_row.first_seen_at)
          -- The copy was an upload: it has a reason of dedup_is_upload, or was a changed copy (hash.…).
          and (t.reason in ('drift.equal_file', 'drift.rejected', 'correction', 'feed.repeats')
               or t.reason like 'hash.%')
          -- The item of an API request cannot be released, so it does not stand in for a Kafka record.
          and (t.gate = dedup_gate_kafka() or t.gate = p_gate or t.reason = 'correction'));
end
$$;
