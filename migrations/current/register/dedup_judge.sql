-- Gives each match its verdict, as ledger.JudgeResult does. It reads no table.
--
--   NEW      the record itself has made the row, so this is a redelivery
--   SEEN     its raw hash, or its canonical hash in the same mode, equals the row's
--   DRIFT    any other record that has a row
--   INVALID  it has no key, and so no head
--
-- A file of dedup_same_contents is drift.repeated, until dedup_equal_files has decided.
--
-- A Kafka tombstone gets none, so it is counted as NEW; a held one is SEEN without a row, like a held empty file.
-- For p_firsts, see dedup_record_windows.
create or replace function dedup_judge(
    p_gate smallint, p_at timestamptz, p_firsts timestamptz[], p_lines dedup_line[], p_redelivered boolean[],
    p_stored dedup_row[], p_matches dedup_match[]
) returns dedup_verdict[]
language plpgsql volatile
as $$
declare
    m          dedup_match;
    l          dedup_line;
    r          dedup_row;
    v_head     dedup_line;
    v_status   text;
    v_reason   text;
    v_fresh    boolean;
    v_adds     boolean;
    v_aliases  text[]; -- null until it is needed
    v_verdicts dedup_verdict[] := '{}';
begin
    foreach m in array p_matches loop
        l := p_lines[m.line];
        continue when m.head is null and l.reason = 'tombstone';

        r := p_stored[m.hit];
        if m.hit = 0 and m.head is not null then -- the row that the head is about to insert
            v_head := p_lines[m.head];
            r := row(
                m.head, null, coalesce(p_firsts[m.head], p_at), null, 0, 0,
                p_gate, v_head.topic, v_head.partition, v_head.epoch, v_head."offset", v_head.client, v_head.attempt,
                v_head.payload, v_head.canonical, v_head.mode, v_head.key, null)::dedup_row;
        end if;

        -- The record adds or omits the issuer.
        if m.matched is null and r.key <> l.key and dedup_same_document(r.key, l.key) then
            m.matched := r.key;
        end if;

        v_status := case
            when m.head is null and l.reason in ('tombstone.held', 'feed.repeats') then 'SEEN'
            when m.head is null then 'INVALID'
            when (r."offset", r.epoch, r.partition, r.topic, r.gate, r.client, r.attempt) is not distinct from
                 (l."offset", l.epoch, l.partition, l.topic, p_gate, l.client, l.attempt) then 'NEW'
            when l.payload = r.payload then 'SEEN'
            when l.mode <> r.mode or l.mode = 'raw' or l.canonical is distinct from r.canonical then 'DRIFT'
            else 'SEEN' end;

        v_reason := case
            when v_status = 'INVALID' or l.reason = 'feed.repeats' then l.reason
            when v_status = 'NEW' then null
            when v_status = 'DRIFT' and l.mode <> r.mode then 'hash.not_comparable'
            when v_status = 'DRIFT' and l.mode <> 'raw' then 'hash.' || l.mode
            when m.matched is not null then 'alias' end;

        v_fresh := p_redelivered[m.line] is not true;
        v_adds := v_fresh and m.head is not null and v_status <> 'NEW';
        v_verdicts := v_verdicts || row(
            m.line, m.head, m.hit, v_adds, m.matched, v_fresh, v_status, v_reason,
            r.first_seen_at, nullif(r.key, l.key))::dedup_verdict;

        if m.matched like 'file:%' then
            v_aliases := coalesce(v_aliases, dedup_other_line_ends(p_lines));
            if dedup_same_contents(l, v_verdicts[cardinality(v_verdicts)], v_aliases[m.line]) then
                v_verdicts[cardinality(v_verdicts)].reason := 'drift.repeated';
            end if;
        end if;
    end loop;

    return v_verdicts;
end
$$;
