-- Stores the one line of dedup_call_document as SEEN, if it equals the row from dedup_unchanged_row, and
-- returns that row. Otherwise it writes nothing and returns null.
create or replace function dedup_store_copy(
    p_keep integer, p_at timestamptz, p_from timestamptz, p_lines dedup_line[], p_named boolean
) returns dedup_row[]
language plpgsql volatile
-- A step keeps the plans of its first call, so it needs all the settings of dedup_register.
set enable_mergejoin = off
set enable_hashjoin = off
set enable_memoize = off
set jit = off
as $$
declare
    c_matches  constant dedup_match[] := array[row(1, 1, 1, null)::dedup_match];
    v_rows     constant dedup_row[] := dedup_unchanged_row(p_at, p_from, p_lines[1], p_named);
    v_verdicts dedup_verdict[];
begin
    if v_rows is null or dedup_is_file(p_lines[1].kind)
       or to_regclass('public.dedup_sighting' || to_char(p_at at time zone 'UTC', '_YYYY_MM')) is null then
        return null;
    end if;

    v_verdicts := dedup_judge(dedup_gate_api(), p_at, null, p_lines, null, v_rows, c_matches);
    if v_verdicts[1].status <> 'SEEN' then
        return null;
    end if;

    perform dedup_store_duplicates(dedup_gate_api(), p_keep, p_at, p_lines, v_rows, v_verdicts);
    perform dedup_close_items(p_lines, v_verdicts);
    return v_rows;
end
$$;
