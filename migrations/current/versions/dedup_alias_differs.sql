-- dedup_differs for a message that is keyed by its envelope or an ID. It returns the reason code that a clerk sees,
-- should the DRIFT need a review:
--
--   drift.same_body       only an alias made from the document's body led it to its row
--   drift.other_document  it has another number than the original, or is a report with other content
--   the verdict's reason  otherwise, such as hash.body/4
--
--   p_other    from dedup_other_documents
--   p_aliases  the line's, separated by spaces
create or replace function dedup_alias_differs(
    p_line dedup_line, p_verdict dedup_verdict, p_other boolean, p_aliases text
) returns text
language plpgsql volatile
as $$
declare
    v_reason    text := p_verdict.reason;
    v_unmatched text[]; -- the line's keys, without the one that matched
begin
    if p_verdict.matched like 'body:%' and p_verdict.row_key is not null then
        v_reason := 'drift.same_body';
    elsif p_other then
        v_unmatched := p_line.key || string_to_array(p_aliases, ' ');
        v_unmatched := array_remove(v_unmatched, coalesce(p_verdict.matched, p_line.key));
        if dedup_other_number(v_unmatched, p_line.scope, coalesce(p_verdict.row_key, p_line.key), p_verdict.row_first)
        then
            v_reason := 'drift.other_document';
        end if;
    end if;

    -- A report with other content is another report.
    if p_line.on_drift = 'report' and v_reason is distinct from 'hash.not_comparable' then
        return 'drift.other_document';
    end if;

    return v_reason;
end
$$;
