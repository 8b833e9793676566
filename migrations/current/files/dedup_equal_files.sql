-- Sends each file to review that has the contents of an earlier one, and is not known to be its resend.
-- It may be tomorrow's equal order, so no delivery and no other item stands in for it.
--
-- That includes the files that an alias has led to a row. Their resends stay drift.repeated.
create or replace function dedup_equal_files(
    p_gate smallint, p_at timestamptz, p_lines dedup_line[], p_stored dedup_row[], p_verdicts dedup_verdict[]
) returns dedup_verdict[]
language plpgsql volatile
as $$
declare
    v_aliases constant text[] := dedup_other_line_ends(p_lines);

    v_visit  integer[]; -- indexes into p_verdicts
    v_again  boolean[]; -- per visit; see dedup_file_resent
    v_first  boolean[]; -- per visit: no earlier line has met the row with the same hash
    v_review boolean;
    v_reason text;
    verdict  dedup_verdict;
    this     dedup_line;
begin
    select array_agg(x.n), array_agg(x.again), array_agg(x.first) into v_visit, v_again, v_first
    from (select v.ordinality as n,
                 v.line = min(v.line) over (partition by v.head, l.canonical) as first,
                 v.line > min(v.line) over (partition by v.head, l.key, case
                     when l.kind = 'file.once'
                     then dedup_sender_id(split_part(l.account, ':', 2), l.sent_by, l.envelope)
                     else l.account || ' ' || l.envelope end) as again
          from unnest(p_verdicts) with ordinality v, lateral (select (p_lines[v.line]).*) l
          where l.kind in ('file', 'file.once') and v.status in ('SEEN', 'DRIFT')
            and (v.row_key is null
                 or dedup_same_contents(p_lines[v.line], p_verdicts[v.ordinality], v_aliases[v.line]))) x;

    for i in 1 .. coalesce(cardinality(v_visit), 0) loop
        verdict := p_verdicts[v_visit[i]];
        this := p_lines[verdict.line];
        continue when verdict.reason in ('correction', 'drift.rejected'); -- the consumer has rejected the file

        v_review := null;
        if not verdict.fresh then -- a redelivery keeps its verdict
            select e.reason is not distinct from 'drift.equal_file', e.reason into v_review, v_reason
            from dedup_event_of(
                this.scope, this.key, this.payload, this.topic, this.partition, this.epoch, this."offset") e
            where e.row_first_seen_at = verdict.row_first and e.row_key is not distinct from verdict.row_key;

            if v_reason = 'feed.repeats' then
                p_verdicts[v_visit[i]].status := 'SEEN';
                p_verdicts[v_visit[i]].reason := v_reason;
            end if;
        end if;

        -- The same attachment with a new mail text is a changed copy, which has its item already.
        if v_review is null and verdict.status = 'DRIFT' and v_first[i] and verdict.row_key is null then
            continue when not exists (
                select from dedup_equal_drifts(
                    this.scope, this.key, verdict.row_first, this.payload, this.mode, this.canonical));
        end if;

        -- A mail may add an account, and a rejected file may be repaired by its line end. Neither is a resend.
        if v_review is null and v_first[i] and verdict.row_key is not null and (
            not dedup_only_contents(this)
            or dedup_nothing_stands(this.scope, verdict.row_key, verdict.row_first) is not null)
        then
            v_review := nullif(not exists (
                select from dedup_equal_drifts(
                    this.scope, verdict.row_key, verdict.row_first, this.payload, this.mode, this.canonical) e
                where e.reason = 'drift.equal_file'), false);
        end if;

        if v_review is null then
            v_review := not dedup_file_resent(
                p_gate, p_at, this, p_stored[verdict.hit], p_lines[verdict.head], v_again[i]);
        end if;

        if v_review then
            p_verdicts[v_visit[i]].status := 'DRIFT';
            p_verdicts[v_visit[i]].reason := 'drift.equal_file';
        end if;
    end loop;
    return p_verdicts;
end
$$;
