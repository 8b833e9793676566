-- Returns what is known about the payloads of some verdicts, before any of them is decided. A partner's loop fills
-- a chunk with one version, so equal lines share one reading of the ledger.
--
--   p_undecided  indexes into p_verdicts
create or replace function dedup_drift_facts(
    p_gate smallint, p_lines dedup_line[], p_verdicts dedup_verdict[], p_undecided integer[]
) returns setof dedup_facts
language plpgsql volatile
as $$
declare
    v_other      constant boolean[] := dedup_other_documents(p_lines, p_verdicts);
    v_aliases    constant text[] := case when true = any(v_other) then dedup_aliases(p_lines) end;

    v_order      integer[]; -- p_undecided, with equal lines next to each other
    v_bytes      integer[]; -- for each: the row's first verdict with the same bytes
    v_versions   integer[]; -- with the same version
    v_envelopes  integer[]; -- with the same version and envelope

    facts        dedup_facts;
    v            dedup_verdict;
    l            dedup_line;
    last_verdict dedup_verdict;
    last_line    dedup_line;
    same_reading boolean;
begin
    -- 1. Sort the verdicts, and find for each the first one of its row that has the same bytes, version or envelope.
    -- The results go into arrays, because a loop's cursor would flatten p_lines, and each subscript would scan them.
    with copies as (
        select n, p_verdicts[n].head, a.key, a.payload, coalesce(a.canonical, a.payload) as hash, a.mode, a.envelope
        from unnest(p_undecided) n, lateral (select (p_lines[p_verdicts[n].line]).*) a
    ), firsts as (
        select c.n,
               min(c.n) over (partition by c.head, c.payload) as bytes,
               min(c.n) over (partition by c.head, c.hash, c.mode) as version,
               min(c.n) over (partition by c.head, c.hash, c.envelope) as envelope
        from copies c
        order by c.head, c.hash, c.key, c.payload, c.n
    )
    select array_agg(f.n), array_agg(f.bytes), array_agg(f.version), array_agg(f.envelope)
    into v_order, v_bytes, v_versions, v_envelopes
    from firsts f;

    for i in 1 .. cardinality(v_order) loop
        v := p_verdicts[v_order[i]];
        l := p_lines[v.line];

        -- 2. Read the ledger, unless the line before has asked it the same.
        same_reading := v.fresh and last_verdict.fresh
            and (v.head, v.status, l.key, l.mode)
                = (last_verdict.head, last_verdict.status, last_line.key, last_line.mode)
            and v.matched is not distinct from last_verdict.matched
            and coalesce(l.canonical, l.payload) = coalesce(last_line.canonical, last_line.payload);
        if same_reading and l.payload <> last_line.payload then -- only stored bytes make a difference
            same_reading := not exists (
                select from unnest(array[l.payload, last_line.payload]) p,
                            dedup_equal_drifts(l.scope, coalesce(v.row_key, l.key), v.row_first, p, null, null));
        end if;
        if same_reading is not true then
            facts := dedup_stored_facts(p_gate, p_lines, l, v);
        end if;

        -- 3. Add what the chunk shows.
        facts.nth := v_order[i];
        facts.head := v.head;
        facts.hash_ids := array[v_bytes[i], -v_versions[i]]; -- the sign keeps versions apart from bytes
        facts.bytes_again := v_bytes[i] < facts.nth;
        facts.version_again := v_versions[i] < facts.nth or facts.bytes_again;
        facts.envelope_again := v_envelopes[i] < facts.nth;
        facts.other_document := v_other[v.line];
        facts.aliases := v_aliases[v.line];
        return next facts;

        last_verdict := v;
        last_line := l;
    end loop;
end
$$;
