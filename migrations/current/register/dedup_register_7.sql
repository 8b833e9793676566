-- Registers one chunk of records and advances the positions of their partitions.
-- It is called as one autocommit statement, so no lock is held while PostgreSQL
-- waits for a client. Redelivered records are judged again but counted once.
--
--   p_gate, p_scopes, p_entry, p_windows  see dedup_lock_scopes_1. p_entry is {documents} for the API's:
--                   they leave a scope's ingress as it is, and can be corrections.
--   p_keep          duplicate events to keep per row
--   p_advances      the raw partitions, sorted by topic ID and partition
--   p_totals        the records and bytes per tenant:flow
--   p_lines         the records, then their aliases. For the reason of a line with a row, see dedup_document_1.
--   p_takeovers     see dedup_takeover_3; null if there are none
--   p_times         per record: its timestamp, or -infinity if unknown; null if all are.
--                   Null elements would make each subscript scan the array.
--   p_record_windows, p_clocks  see dedup_record_clock_1; null if no record has window_clock:
--                   record. A scope that has one has 0 in p_windows.
--   p_observed      per record: it goes to clean whatever its verdict; null if none does
--   p_reverts       the caller understands a DRIFT whose payload equals the row's
--   p_on_drift, p_revised  see dedup_on_drift_4
--
--   at              the registration time
--   seqs            new sequence number per partition
--   refused_scopes  scopes that belong to the other ingress
--   refused_lines   lines that an output topic rejected earlier. After either refusal
--                   nothing is registered: the caller marks those records INVALID
--                   and calls again.
--   orphans         lines that closed a row whose record lies in a gap
--   verdicts        in line order. A line without one was inserted and is NEW. A Kafka record
--                   that is DRIFT and has a review item of its own gets the status ITEM.
--   stored          the rows that the verdicts refer to
--   firsts, ends    see dedup_record_windows_1; null like p_clocks
create or replace function dedup_register_7(
    p_gate smallint, p_keep integer, p_scopes text[], p_entry text[], p_windows integer[],
    p_advances dedup_advance_1[], p_totals dedup_total_1[], p_lines dedup_line_1[], p_takeovers text[], p_times timestamptz[],
    p_record_windows integer[], p_clocks boolean[], p_observed boolean[], p_reverts boolean, p_on_drift text[], p_revised boolean[],
    out at timestamptz, out seqs bigint[], out refused_scopes integer[], out refused_lines integer[],
    out orphans integer[], out verdicts dedup_verdict_1[], out stored dedup_row_1[], out firsts timestamptz[], out ends timestamptz[]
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
    v_windows     integer[];
    v_redelivered boolean[];
    v_expired     dedup_row_1[];
    v_matches     dedup_match_1[];
    v_moved       dedup_left_2[];
    v_aliases     boolean := p_lines[cardinality(p_lines)].alias_of is not null;
    v_orphaned    boolean;
    v_requests    boolean;
    v_closed      integer[];
    v_starts      timestamptz[];
    v_since       timestamptz;
    v_mixed       boolean;
    v_given       dedup_line_1[];
    v_met         dedup_line_1[];
    v_met_rows    dedup_row_1[];
    v_documents   constant boolean := p_entry is not distinct from '{documents}';
    v_timed       dedup_row_1[];
    v_item        integer;
begin
    select * into refused_scopes, v_windows from dedup_lock_scopes_1(case when v_documents then dedup_gate_any_1() else p_gate end, p_scopes, p_entry, p_windows);
    if cardinality(refused_scopes) > 0 then
        return;
    end if;
    -- Read once, after the locks: a writer never dates its rows before those it waited for.
    at := clock_timestamp();
    if cardinality(p_advances) > 0 then
        select * into seqs, v_redelivered from dedup_lock_positions_1(p_advances, p_lines);
    end if;
    if to_regclass('public.dedup_ledger' || to_char(at at time zone 'UTC', '_YYYY_MM')) is null
       or to_regclass('public.dedup_sighting' || to_char(at at time zone 'UTC', '_YYYY_MM')) is null then
        perform dedup_months_1(3);
    end if;

    if p_clocks is not null then
        select * into v_starts, v_since, v_mixed from dedup_record_clock_1(at, p_scopes, p_record_windows, p_lines, p_times, p_clocks);
        v_windows := array(select case when p_record_windows[i] = 0 then v_windows[i] end from generate_subscripts(p_scopes, 1) i);
        v_given := p_lines;
    end if;
    if v_redelivered is not null then
        select * into refused_lines, v_expired from dedup_redelivery_1(at, p_lines, v_redelivered);
        -- A rejected correction has no row that says so, only its event.
        refused_lines := refused_lines || array(
            select l.line from unnest(p_lines) l
            where l.nth = l.line and v_redelivered[l.nth] and (p_on_drift[l.nth] in ('pass', 'declared') or dedup_document_1(l.reason, 'kind') is not null) and exists (
                select from dedup_sighting s
                where (s.origin_topic, s.origin_partition, s.origin_offset, s.origin_epoch) = (l.topic, l.partition, l."offset", l.epoch)
                  and s.state is not null and s.reason = 'output.rejected' offset 0));
        if cardinality(refused_lines) > 0 then
            return;
        end if;
    end if;
    if p_takeovers is not null then
        perform dedup_takeover_3(at, p_lines, v_windows, p_takeovers, v_starts, v_since);
    end if;

    loop
        stored := dedup_live_rows_1(at, p_lines, v_windows);
        if p_clocks is not null then
            select * into p_lines, v_timed, firsts, ends
            from dedup_record_windows_1(at, v_since, p_record_windows, v_given, v_starts, v_redelivered, v_expired, v_mixed);
            stored := stored || v_timed;
        end if;
        exit when cardinality(stored) = 0;
        select v_aliases or bool_or(x.aliases), bool_or(exists (select from dedup_gap g where g.topic_id = x.topic)), bool_or(x.topic is null)
        into v_aliases, v_orphaned, v_requests
        from (select r.topic, bool_or(r.alias_of is not null) as aliases from unnest(stored) r group by r.topic) x;
        if v_requests then
            continue when (select bool_or(dedup_replace_withdrawn_1(p_lines[r.nth].scope, r.key, coalesce(p_lines[r.nth].canonical, p_lines[r.nth].payload), null, at))
                           from unnest(stored) r where r.attempt like '% (given back)' and v_redelivered[p_lines[r.nth].line] is not true);
        end if;
        exit when not v_orphaned;
        select * into stored, v_closed from dedup_close_orphans_1(at, p_lines, v_expired, stored);
        orphans := orphans || v_closed;
        -- On the records' clock, the record that replaces an orphan moves the windows after it.
        exit when v_closed is null or p_clocks is null;
    end loop;
    if v_aliases or p_on_drift is not null then
        select * into v_met, p_on_drift, v_met_rows from dedup_meet_issuers_2(at, stored, p_clocks, p_lines, p_on_drift);
        if v_met is not null then
            p_lines := v_met;
            stored := v_met_rows;
            v_aliases := true; -- several keys lead to one row
        end if;
    end if;
    if v_aliases or cardinality(v_expired) > 0 then
        select * into stored, v_matches from dedup_match_aliases_2(p_gate, p_lines, v_redelivered, stored, v_expired, p_on_drift, p_observed);
    else
        v_matches := dedup_match_keys_1(p_lines, stored);
    end if;
    verdicts := dedup_judge_2(p_gate, at, firsts, p_lines, v_redelivered, stored, v_matches);
    if cardinality(verdicts) > 0 then
        verdicts := dedup_on_drift_4(p_gate, p_lines, stored, verdicts, p_on_drift, p_revised, p_observed, p_reverts and p_gate = dedup_gate_kafka_1() or v_documents,
                                     case when p_gate = dedup_gate_kafka_1() then p_times end);
    end if;
    if v_redelivered is not null then
        select * into verdicts, v_moved from dedup_move_events_1(at, p_lines, v_redelivered, verdicts);
        verdicts := dedup_demote_2(at, p_lines, p_times, verdicts);
        perform dedup_update_drifts_2(at, p_lines, p_times, verdicts, p_observed);
    end if;

    perform dedup_insert_rows_3(p_gate, at, firsts, ends, p_lines, p_times, verdicts);
    if cardinality(verdicts) > 0 then
        perform dedup_store_duplicates_3(p_gate, p_keep, at, p_lines, p_times, stored, verdicts, p_observed);
    end if;
    if p_gate = dedup_gate_kafka_1() or v_documents then
        perform dedup_close_items_1(p_lines, verdicts, p_observed);
    end if;
    if cardinality(p_advances) > 1 and cardinality(verdicts) > 1 and (p_on_drift is not null or p_observed is not null) then
        perform dedup_order_events_1(p_lines[v.head].scope, min(coalesce(v.row_key, p_lines[v.line].key)), min(v.row_first), at)
        from unnest(verdicts) v where v.adds and (v.head in (select d.head from unnest(verdicts) d where d.adds and (d.reason = 'correction' or p_observed[d.line]))) is true
        group by v.head having count(distinct (p_lines[v.line].topic, p_lines[v.line].partition)) > 1;
    end if;
    if v_moved is not null then
        perform dedup_uncount_1(p_lines, v_moved);
    end if;
    perform dedup_count_2(p_gate, at, p_totals, p_lines, v_redelivered, verdicts, p_observed);
    if cardinality(p_advances) > 0 then
        perform dedup_advance_positions_1(at, p_advances);
    end if;
    if p_gate = dedup_gate_kafka_1() and cardinality(verdicts) > 0 then -- dedup_review_once has decided on the items
        foreach v_item in array array(select v.ordinality from unnest(verdicts) with ordinality v where v.status = 'DRIFT' and dedup_reviewed_1(v.reason)) loop
            perform from (select (p_lines[verdicts[v_item].line]).*) l, dedup_sighting s
            where (s.origin_topic, s.origin_partition, s.origin_offset) = (l.topic, l.partition, l."offset") and s.state is not null;
            if found then
                verdicts[v_item].status := 'ITEM';
            end if;
        end loop;
    end if;
end
$$;
