-- Stores the one line of dedup_call_document_2 as SEEN, if it equals the row from dedup_unchanged_row_1, and
-- returns that row. Otherwise it writes nothing and returns null.
create or replace function dedup_store_copy_1(
    p_keep integer, p_at timestamptz, p_from timestamptz, p_lines dedup_line_2[], p_named boolean
) returns dedup_row_1[]
language plpgsql volatile
-- A step keeps the plans of its first call, so it needs all the settings of dedup_register_8.
set enable_mergejoin = off
set enable_hashjoin = off
set enable_memoize = off
set jit = off
as $$
declare
    c_matches  constant dedup_match_1[] := array[row(1, 1, 1, null)::dedup_match_1];
    v_rows     constant dedup_row_1[] := dedup_unchanged_row_1(p_at, p_from, p_lines[1], p_named);
    v_verdicts dedup_verdict_1[];
begin
    if v_rows is null or dedup_is_file_1(p_lines[1].kind)
       or to_regclass('public.dedup_sighting' || to_char(p_at at time zone 'UTC', '_YYYY_MM')) is null then
        return null;
    end if;

    v_verdicts := dedup_judge_2(dedup_gate_api_1(), p_at, null, p_lines, null, v_rows, c_matches);
    if v_verdicts[1].status <> 'SEEN' then
        return null;
    end if;

    perform dedup_store_duplicates_3(dedup_gate_api_1(), p_keep, p_at, p_lines, v_rows, v_verdicts);
    perform dedup_close_items_1(p_lines, v_verdicts);
    return v_rows;
end
$$;
