-- Registers one chunk of records and advances the positions of their partitions.
-- It is called as one autocommit statement, so no lock is held while PostgreSQL
-- waits for a client. Redelivered records are judged again but counted once.
--
--   p_gate, p_scopes, p_entry, p_windows  see dedup_lock_scopes
--   p_keep            duplicate events to keep per row
--   p_advances        the raw partitions, sorted by topic ID and partition
--   p_totals          the records and bytes per tenant:flow
--   p_lines           the records, then their aliases
--   p_takeovers       see dedup_takeover; null if there are none
--   p_plain           no line has a kind, is observed, or has an on_drift other than review. This saves two steps.
--   p_documents       the lines are documents from the API. They leave a scope's ingress as it is, and can be
--                     corrections.
--   p_record_windows  see dedup_record_clock; null if no line has record_clock. A scope that has such a line
--                     has 0 in p_windows.
--
--   at                the registration time
--   seqs              new sequence number per partition
--   refused_scopes    scopes that belong to the other ingress
--   refused_lines     without verdicts: lines that an output topic rejected earlier.
--                     With verdicts: records that need other keys; see dedup_match_copies and dedup_match_neighbors.
--                     After any refusal nothing is registered. The caller marks those records INVALID, or gives
--                     them their keys, and calls again.
--   orphans           lines that closed a row whose record lies in a gap
--   verdicts          in line order. A line without one was inserted and is NEW. See also dedup_mark_items.
--   stored            the rows that the verdicts refer to
--   firsts, ends      see dedup_record_windows; null like p_record_windows
create or replace function dedup_register(
    p_gate smallint, p_keep integer, p_scopes text[], p_entry text[], p_windows integer[],
    p_advances dedup_advance[], p_totals dedup_total[], p_lines dedup_line[], p_takeovers text[],
    p_plain boolean, p_documents boolean, p_record_windows integer[],
    out at timestamptz, out seqs bigint[], out refused_scopes integer[], out refused_lines integer[],
    out orphans integer[], out verdicts dedup_verdict[], out stored dedup_row[],
    out firsts timestamptz[], out ends timestamptz[]
)
language plpgsql volatile
-- The steps inherit these settings. Each statement is planned once, as index probes,
-- and keeps that plan while the tables grow from empty.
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
    -- One result serves both, because a chunk never has the two kinds of refusal.
    rejected_lines alias for refused_lines;
    lines_to_rekey alias for refused_lines;

    from_kafka    constant boolean := p_gate = dedup_gate_kafka();
    v_scope_gate  constant smallint := case when p_documents then dedup_gate_any() else p_gate end;
    v_windows     integer[];      -- per scope: how far back to look; null on the records' clock
    v_redelivered boolean[];      -- from dedup_lock_positions
    v_expired     dedup_row[];  -- from dedup_redelivery
    v_starts      timestamptz[];  -- with v_since and v_mixed, from dedup_record_clock
    v_since       timestamptz;
    v_mixed       boolean;
    v_changed     dedup_line[]; -- the lines, if a step has changed any
    v_met_rows    dedup_row[];  -- from dedup_meet_issuers and dedup_find_ended
    v_late        integer[];      -- from dedup_find_ended
    v_aliases     boolean;        -- several keys may lead to one row
    v_files       boolean;        -- a line is a file without a number
    v_matches     dedup_match[];   -- which line is compared with which row
    v_rekeyed     dedup_verdict[]; -- the records that need other keys; null if none does
    v_moved       dedup_left[];    -- from dedup_move_events
begin
    -- 1. Lock.
    select * into refused_scopes, v_windows from dedup_lock_scopes(v_scope_gate, p_scopes, p_entry, p_windows);
    if cardinality(refused_scopes) > 0 then
        return;
    end if;

    -- Read once, after the locks: a writer never dates its rows before those it waited for.
    at := clock_timestamp();

    if cardinality(p_advances) > 0 then
        select * into seqs, v_redelivered from dedup_lock_positions(p_advances, p_lines);
    end if;

    if to_regclass('public.dedup_ledger' || to_char(at at time zone 'UTC', '_YYYY_MM')) is null
       or to_regclass('public.dedup_sighting' || to_char(at at time zone 'UTC', '_YYYY_MM')) is null
       or to_regclass('public.dedup_pack' || to_char(at at time zone 'UTC', '_YYYY_MM')) is null then
        perform dedup_months(3);
    end if;

    -- 2. Find each record's row.
    if p_record_windows is not null then
        select * into v_starts, v_since, v_mixed from dedup_record_clock(at, p_scopes, p_record_windows, p_lines);
        v_windows := array(
            select case when p_record_windows[i] = 0 then v_windows[i] end from generate_subscripts(p_scopes, 1) i);
    end if;

    if v_redelivered is not null then
        select * into rejected_lines, v_expired from dedup_redelivery(at, p_lines, v_redelivered);
        if cardinality(rejected_lines) > 0 then
            return;
        end if;
    end if;

    if p_takeovers is not null then
        perform dedup_takeover(at, p_lines, v_windows, p_takeovers, v_starts, v_since);
    end if;

    select * into stored, v_aliases, orphans, v_changed, firsts, ends
    from dedup_find_rows(
        at, p_lines, v_windows, v_redelivered, v_expired, p_record_windows, v_starts, v_since, v_mixed);
    if v_changed is not null then
        p_lines := v_changed;
    end if;

    if v_aliases or not p_plain then
        select * into v_changed, v_met_rows from dedup_meet_issuers(at, stored, p_lines);
        if v_changed is not null then
            p_lines := v_changed;
            stored := v_met_rows;
            v_aliases := true;
        end if;
    end if;

    if not p_plain then
        select * into v_late, v_changed, v_met_rows from dedup_find_ended(at, p_lines, stored);
        if v_late is not null then
            p_lines := v_changed;
            stored := v_met_rows;
            v_aliases := true;
        end if;
    end if;

    if v_aliases or cardinality(v_expired) > 0 then
        select * into stored, v_matches from dedup_match_aliases(p_gate, p_lines, v_redelivered, stored, v_expired);
    else
        v_matches := dedup_match_keys(p_lines, stored);
    end if;

    v_files := not p_plain and exists (
        select from (select unnest(p_lines) as l offset 0) a where dedup_is_file((a.l).kind));
    if v_files then
        select * into stored, v_matches from dedup_match_transfers(at, p_lines, stored, v_matches);
    end if;

    -- 3. Compare it with that row.
    verdicts := dedup_judge(p_gate, at, firsts, p_lines, v_redelivered, stored, v_matches);

    if v_files then
        v_rekeyed := dedup_match_copies(at, p_lines, v_redelivered, verdicts);
    end if;
    if v_rekeyed is null and not p_plain then
        v_rekeyed := dedup_match_neighbors(at, p_lines, v_redelivered, verdicts);
    end if;

    if v_aliases and not p_plain and cardinality(verdicts) > 0 and v_rekeyed is null then
        v_changed := dedup_mark_neighbors(at, p_lines, stored, verdicts, v_late);
        if v_changed is not null then
            p_lines := v_changed;
        end if;
    end if;

    -- 4. Decide what becomes of changed payloads, and of equal files.
    if cardinality(stored) > 0 and v_rekeyed is null and not p_plain then
        perform dedup_rejected_elsewhere(p_lines, stored, verdicts);
    end if;

    if cardinality(verdicts) > 0 and v_rekeyed is null then
        verdicts := dedup_on_drift(p_gate, p_lines, stored, verdicts, from_kafka or p_documents);
        if not p_plain then
            verdicts := dedup_hold_neighbors(p_gate, p_lines, verdicts);
        end if;
        if from_kafka then
            verdicts := dedup_after_window(at, p_lines, stored, verdicts);
        end if;
    end if;

    if v_files and cardinality(verdicts) > 0 and v_rekeyed is null then
        verdicts := dedup_equal_files(p_gate, at, p_lines, stored, verdicts);
        select * into verdicts, v_rekeyed from dedup_apply_answers(at, p_lines, stored, verdicts);
    end if;

    if v_rekeyed is not null then
        lines_to_rekey := array(select v.line from unnest(v_rekeyed) v);
        verdicts := v_rekeyed;
        stored := null;
        return;
    end if;

    -- 5. Store. A redelivered record may have to correct what was stored for it before.
    if v_redelivered is not null then
        select * into verdicts, v_moved from dedup_move_events(at, p_lines, v_redelivered, verdicts);
        verdicts := dedup_demote(at, p_lines, verdicts);
        perform dedup_update_drifts(at, p_lines, verdicts);
    end if;

    perform dedup_insert_rows(p_gate, at, firsts, ends, p_lines, verdicts);

    if cardinality(verdicts) > 0 then
        perform dedup_store_duplicates(p_gate, p_keep, at, p_lines, stored, verdicts);
    end if;

    if from_kafka or p_documents then
        perform dedup_close_items(p_lines, verdicts);
    end if;

    if cardinality(p_advances) > 1 and cardinality(verdicts) > 1 and not p_plain then
        perform dedup_order_versions(at, p_lines, verdicts);
    end if;

    if v_moved is not null then
        perform dedup_uncount(p_lines, v_moved);
    end if;

    -- 6. Finish.
    perform dedup_count(p_gate, at, p_totals, p_lines, v_redelivered, verdicts);

    if cardinality(p_advances) > 0 then
        perform dedup_advance_positions(at, p_advances);
    end if;

    if from_kafka and cardinality(verdicts) > 0 then
        verdicts := dedup_mark_items(p_lines, verdicts);
    end if;
end
$$;
