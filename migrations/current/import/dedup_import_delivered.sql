-- Gives imported documents the rows that their files got before they could be read, so that one delivery has one row.
-- It comes before dedup_import_documents, which gets the other lines.
--
--   p_dry                   return the same result and write nothing
--   p_scopes, p_windows     see dedup_lock_scopes. They include those of f_scope.
--   p_lines                 as in dedup_import_documents
--   f_line, f_scope, f_key  ledger.Registration.FormerKeys. A null key stands for any transport ID.
--
--   moved                   the lines that got such a row
create or replace function dedup_import_delivered(
    p_dry boolean, p_scopes text[], p_windows integer[], p_lines dedup_line[],
    f_line integer[], f_scope text[], f_key text[],
    out moved integer[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
set enable_hashjoin = off
set jit = off
as $$
declare
    v_stored_windows integer[];
    v_taken          integer[];      -- the heads whose key has a row
    v_used           text[] := '{}'; -- the files' rows that have found their document
    v_aliases        dedup_line[];
    this             dedup_line;
    former           record;
begin
    if p_dry then
        v_stored_windows := array(
            select coalesce((select s.max_window from dedup_scope s where s.scope = x), 0) from unnest(p_scopes) x);
    else
        v_stored_windows := (dedup_lock_scopes(dedup_gate_any(), p_scopes, null, p_windows)).windows;
    end if;
    v_taken := array(select r.nth from unnest(dedup_live_rows(clock_timestamp(), p_lines, v_stored_windows)) r);
    moved := '{}';

    -- If the consumer has rejected one copy of a document and kept another, that one stands for the document.
    for former in
        select f.line, d as file_row, concat_ws(' ', d.scope, d.key) as name
        from unnest(f_line, f_scope, f_key) f (line, scope, key),
             dedup_former_rows(p_lines[f.line], f.scope, f.key) d
        where p_lines[f.line].head <> all(v_taken)
        order by dedup_nothing_stands(d.scope, d.key, d.first_seen_at) is not null, f.line, d.first_seen_at
    loop
        this := p_lines[former.line];
        continue when this.head = any(v_taken) or former.name = any(v_used);

        v_aliases := array(
            select l from unnest(p_lines) l
            where l.line = this.line and l.alias_of is not null and l.head <> all(v_taken));
        if not p_dry then
            perform dedup_rekey_row(former.file_row, this, v_aliases);
        end if;

        moved := moved || this.line;
        v_used := v_used || former.name;
        v_taken := v_taken || this.head || array(select a.head from unnest(v_aliases) a);
    end loop;
end
$$;
