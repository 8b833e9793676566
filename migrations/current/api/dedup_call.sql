-- Registers a batch of API requests. It wraps dedup_register, which documents the shared
-- parameters and results. A request's origin is (client, attempt).
--
--   p_documents  all lines are documents, which their callers process; no two have one attempt
--   l_named      per line: the client chose the attempt ID, so it may retry with it
--   retries      the original answers to retried attempts. If there are any, nothing is
--                registered, and the caller sends the other lines again.
create or replace function dedup_call(
    p_gate smallint, p_keep integer, p_scopes text[], p_entry text[], p_windows integer[],
    p_advances dedup_advance[], p_totals dedup_total[], p_lines dedup_line[], p_takeovers text[],
    p_plain boolean, p_documents boolean, l_named boolean[],
    out at timestamptz, out seqs bigint[], out refused_scopes integer[], out refused_lines integer[],
    out orphans integer[], out verdicts dedup_verdict[], out stored dedup_row[], out retries dedup_retry[]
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
    v_windows integer[];
begin
    if true = any(l_named) then
        -- A retry is answered even if its scope now belongs to Kafka.
        select s.windows into v_windows from dedup_lock_scopes(dedup_gate_any(), p_scopes, null, null) s;
        at := clock_timestamp();

        if p_documents then
            perform dedup_check_attempts(at, p_lines, v_windows, l_named);
        end if;

        retries := dedup_retries(at, p_lines, v_windows, l_named);
        if cardinality(retries) > 0 then
            return;
        end if;
    end if;

    select * into at, seqs, refused_scopes, refused_lines, orphans, verdicts, stored
    from dedup_register(
        p_gate, p_keep, p_scopes, p_entry, p_windows, p_advances, p_totals, p_lines, p_takeovers,
        p_plain, p_documents, p_record_windows => null);
end
$$;
