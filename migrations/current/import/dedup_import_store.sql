-- A step of dedup_import_documents: stores the first copies as rows, and p_events as events.
--
--   p_firsts            per record: its file's time
--   p_states, p_events  from dedup_import_outcomes
create or replace function dedup_import_store(
    p_lines dedup_line[], p_firsts timestamptz[], p_states smallint[],
    p_verdicts dedup_verdict[], p_events dedup_verdict[]
) returns void
language plpgsql volatile
as $$
declare
    c_first   constant smallint := 1;
    c_version constant smallint := 7;
    v_aliases constant text[] := dedup_aliases(p_lines);
    v_oldest  constant timestamp := p_firsts[1] at time zone 'UTC';
    v_newest  constant timestamp := p_firsts[cardinality(p_firsts)] at time zone 'UTC';
    v         dedup_verdict;
    v_row     record;
begin
    perform dedup_month(m.month at time zone 'UTC')
    from (select distinct date_trunc('month', p_firsts[i] at time zone 'UTC') as month
          from generate_subscripts(p_firsts, 1) i
          where p_states[i] = c_first or i in (select e.line from unnest(p_events) e)) m
    where to_regclass('public.dedup_ledger' || to_char(m.month, '_YYYY_MM')) is null;

    for n in 1 .. cardinality(p_verdicts) loop -- only events are counted, so that a repeated import adds nothing
        p_verdicts[n].adds := false;
    end loop;
    perform dedup_insert_rows(dedup_gate_import(), null, p_firsts, null, p_lines, p_verdicts);

    -- After a restore, recovery has brought back the live copies of these rows. The rows must
    -- count them, because dedup_on_drift looks for a change back only after a DRIFT.
    if exists (select from dedup_sighting s where s.row_first_seen_at at time zone 'UTC' between v_oldest and v_newest)
    then
        for v_row in
            select p_lines[c.line].scope, p_lines[c.line].key, p_firsts[c.line] as first, c.retries, c.drifts
            from (select array_agg(case when p_states[x.nth] = c_first then 'NEW' else '' end) as statuses,
                         array_agg(x.scope) as scopes,
                         array_agg(x.key) filter (where x.alias_of is null) as keys,
                         array_agg(x.line) filter (where x.alias_of is not null) as lines,
                         array_agg(x.key) filter (where x.alias_of is not null) as aliases
                  from unnest(p_lines) x) a,
                 dedup_early_duplicates(a.statuses, a.scopes, a.keys, p_firsts, a.lines, a.aliases) e,
                 unnest(e.retries, e.drifts) with ordinality c (retries, drifts, line)
            where c.retries > 0
        loop
            update dedup_ledger d set retry_count = v_row.retries, drift_count = v_row.drifts
            where d.h = dedup_digest(v_row.scope, v_row.key) and d.first_seen_at = v_row.first
              and d.scope = v_row.scope and d.key = v_row.key;
        end loop;
    end if;

    foreach v in array p_events loop
        perform dedup_import_event(p_lines[v.line], v, v_aliases[v.line], p_states[v.line] = c_version);
    end loop;
end
$$;
