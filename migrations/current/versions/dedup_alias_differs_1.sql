-- Returns the reason code of a DRIFT that is not keyed by its document, should it need a review.
--
--   p_other    from dedup_other_documents_1
--   p_aliases  the line's, separated by spaces
create or replace function dedup_alias_differs_1(p_line dedup_line_1, p_verdict dedup_verdict_1, p_on_drift text, p_other boolean, p_aliases text)
returns text
language plpgsql volatile
as $$
declare
    v_reason text := p_verdict.reason;
begin
    if p_verdict.matched like 'body:%' and p_verdict.row_key is not null then
        v_reason := 'drift.same_body';
    elsif p_other and dedup_other_number_1(array_remove(p_line.key || string_to_array(p_aliases, ' '), coalesce(p_verdict.matched, p_line.key)),
                                           p_line.scope, coalesce(p_verdict.row_key, p_line.key), p_verdict.row_first) then
        v_reason := 'drift.other_document';
    end if;
    return case when p_on_drift = 'report' and v_reason is distinct from 'hash.not_comparable' then 'drift.other_document' else v_reason end;
end
$$;
