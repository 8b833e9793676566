-- Spares a person the equal files that a rejection or an answer decides. The answer for a file's content
-- outranks its feed's wide one, which covers all contents; see dedup_feed_answer.
--
--   verdicts  returned with SEEN for the files that an answer holds
--   rekeyed   as in dedup_match_copies: the files that need a key of their own, or that of a rejected copy
create or replace function dedup_apply_answers(
    p_at timestamptz, p_lines dedup_line[], p_stored dedup_row[],
    inout verdicts dedup_verdict[], out rekeyed dedup_verdict[]
)
language plpgsql volatile
as $$
declare
    v_visit    integer[]; -- indexes into verdicts
    v_again    boolean[]; -- per visit: an earlier line of the feed has met the row
    v_rejected boolean;
    v_loops    boolean[]; -- from dedup_loops_in_chunk, once a line needs it
    v_keys     text[];    -- per line: the key that it takes
    v_key      text;
    v_answer   text;
    v_holds    boolean;
    verdict    dedup_verdict;
    this       dedup_line;
begin
    select array_agg(x.n order by x.n), array_agg(x.again order by x.n) into v_visit, v_again
    from (select v.ordinality as n, v.fresh and v.reason = 'drift.equal_file' as asks,
                 v.line > min(v.line) over (partition by v.head, p_lines[v.line].key, p_lines[v.line].feed)
                     as again
          from unnest(verdicts) with ordinality v
          where p_lines[v.line].copy_key is not null and case
              when v.row_key is null
              then p_lines[v.line].canonical = coalesce(p_stored[v.hit].canonical, p_lines[v.head].canonical)
              -- An alias has led it to its row.
              else v.reason in ('drift.equal_file', 'drift.repeated', 'feed.repeats')
                   and dedup_only_contents(p_lines[v.line]) end) x
    where x.asks;
    if v_visit is null then
        return;
    end if;

    v_rejected := exists (select from dedup_decision d where d.doc->>'key' like 'file:%' and d.doc ? 'rejected');
    for i in 1 .. cardinality(v_visit) loop
        verdict := verdicts[v_visit[i]];
        this := p_lines[verdict.line];

        if v_rejected then
            select k into v_key from dedup_rejected_copies(p_at, this) k
            where array_position(v_keys, k) is null and not exists (select from unnest(p_lines) l where l.key = k)
            limit 1;
            if found then
                v_keys[this.line] := v_key;
                continue;
            end if;
        end if;

        continue when this.kind <> 'file'; -- its type outranks an answer
        select a.answer into v_answer from dedup_content_answer(this.account, this.feed, this.canonical) a;

        v_holds := false;
        if v_answer = 'repeats' then -- only while the loop lasts
            if v_loops is null then
                v_loops := dedup_loops_in_chunk(p_at, p_lines, verdicts);
            end if;
            v_holds := v_loops[this.line] or dedup_loops_in_ledger(p_at, this);
        end if;

        if not v_holds and v_answer is distinct from 'counts' then
            select a.answer into v_answer from dedup_feed_answer(this.account, this.feed) a;
            if v_answer = 'repeats' then
                v_holds := v_again[i] or dedup_feed_had(this, p_stored[verdict.hit], p_lines[verdict.head]);
            end if;
        end if;

        if v_holds and verdict.row_key is not null then -- see dedup_equal_files
            v_holds := dedup_nothing_stands(this.scope, verdict.row_key, verdict.row_first) is null;
        end if;

        if v_answer = 'counts' then
            v_keys[this.line] := this.copy_key;
        elsif v_holds then
            verdicts[v_visit[i]].status := 'SEEN';
            verdicts[v_visit[i]].reason := 'feed.repeats';
        end if;
    end loop;
    if v_keys is null then
        return;
    end if;

    -- A retry in the same chunk follows its file.
    verdict := null;
    for verdict.line, verdict.matched in
        select l.line, max(v_keys[l.line]) over (partition by l.scope, l.copy_key, l.canonical order by l.line)
        from unnest(p_lines) l where l.copy_key is not null
    loop
        continue when verdict.matched is null;
        verdict.head := verdict.line;
        rekeyed := array_append(rekeyed, verdict);
    end loop;
end
$$;
