-- Registers files that another system has processed, for `dedup import --documents`. The steps of
-- dedup_register judge them. It opens no review item, adds to no hourly count and sets no ingress.
--
--   p_dry    return the same results and write nothing
--   p_lines  their record_time is the file's time. It ascends, and is not in the future.
--   The others are those of dedup_register.
--
--   states     per record, as ledger.Imported
--   again      the states name only the records of dedup_import_refusals. The caller calls again without them.
--   reasons, originals  see dedup_import_outcomes
create or replace function dedup_import_documents(
    p_dry boolean, p_scopes text[], p_windows integer[], p_lines dedup_line[],
    out again boolean, out states smallint[], out reasons text[], out originals bytea[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
set enable_hashjoin = off
set enable_memoize = off
set jit = off
as $$
declare
    -- Per record: first_seen_at of the rows that it would insert.
    v_firsts   constant timestamptz[] := array(select l.record_time from unnest(p_lines) l where l.nth = l.line);
    v_at       timestamptz;
    v_from     timestamptz;
    v_digests  bigint[];
    v_found    bigint[];
    v_asked    dedup_line[] := p_lines;
    v_met      dedup_line[];
    v_met_rows dedup_row[];
    v_stored   dedup_row[] := '{}';
    v_live     dedup_row[];
    v_apart    integer[];
    v_aliases  text[];
    v_matches  dedup_match[];
    v_verdicts dedup_verdict[];
    v_events   dedup_verdict[];
begin
    -- 1. Lock, and from here on use the scopes' longest windows.
    if p_dry then
        p_windows := array(
            select coalesce((select s.max_window from dedup_scope s where s.scope = x), 0) from unnest(p_scopes) x);
    else
        p_windows := (dedup_lock_scopes(dedup_gate_any(), p_scopes, null, p_windows)).windows;
        perform dedup_note_documents(array(select distinct l.scope from unnest(p_lines) l where dedup_numbered(l.key)));
    end if;
    v_at := clock_timestamp();

    -- 2. Stop if a record must not be judged.
    v_from := v_firsts[1] - make_interval(hours => 1, secs => (select max(w) from unnest(p_windows) w));
    v_digests := array(select l.h from unnest(p_lines) l where l.head = l.nth);
    v_found := dedup_stored_digests(v_digests, v_from, dedup_horizon(v_at));

    states := dedup_import_refusals(v_at, p_lines, v_firsts, v_found);
    again := 0 <> any(states);
    if again then
        return;
    end if;

    -- 3. Find each record's row.
    if cardinality(v_found) > 0 then
        for n in 1 .. cardinality(p_lines) loop -- a new key need not be looked up in every month again
            if p_lines[n].h <> all(v_found) then
                v_asked[n].head := null;
            end if;
        end loop;
        v_stored := dedup_live_rows(v_at, v_asked, p_windows);
    end if;

    select * into v_met, v_met_rows from dedup_meet_issuers(v_at, v_stored, p_lines);
    if v_met is not null then
        p_lines := v_met;
        v_stored := v_met_rows;
    end if;
    v_live := v_stored;
    select * into v_stored, v_matches from dedup_match_aliases(dedup_gate_import(), p_lines, null, v_live, null);

    -- An invoice that was processed for another recipient needs a row of its own, so it must not match by its name.
    v_apart := array(
        select m.line from unnest(v_matches) m
        where m.matched like 'inv:%'
          and dedup_other_recipient(p_lines[m.line].key, coalesce(v_stored[m.hit].key, p_lines[m.head].key)));
    if cardinality(v_apart) > 0 then
        for n in cardinality(v_firsts) + 1 .. cardinality(p_lines) loop
            if p_lines[n].line = any(v_apart) and p_lines[n].key like 'inv:%' then
                p_lines[n].enclosed := true;
            end if;
        end loop;
        select * into v_stored, v_matches from dedup_match_aliases(dedup_gate_import(), p_lines, null, v_live, null);
    end if;

    -- 4. Judge. Without an ingress no row is a line's own, so a file that was imported before is judged by its content.
    v_verdicts := dedup_judge(null, v_at, v_firsts, p_lines, null, v_stored, v_matches);
    v_verdicts := dedup_on_drift(dedup_gate_import(), p_lines, v_stored, v_verdicts, p_reverts => true);

    select * into states, reasons, originals, v_events
    from dedup_import_outcomes(p_lines, cardinality(v_firsts), v_stored, v_verdicts);

    -- 5. Store.
    if not p_dry then
        perform dedup_import_complete(p_lines, v_stored, v_verdicts);
        perform dedup_import_store(p_lines, v_firsts, states, v_verdicts, v_events);

        -- A known invoice may have its row from before key version 10.
        v_aliases := dedup_aliases(p_lines);
        perform dedup_add_invoice_name(
            p_lines[v.line].scope, v_stored[v.hit].key, v.row_first, dedup_invoice_name(v_aliases[v.line]))
        from unnest(v_verdicts) v
        where v.hit > 0 and dedup_same_document(v_stored[v.hit].key, p_lines[v.line].key);
    end if;
end
$$;
