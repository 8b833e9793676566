-- Says whether a delivered version of a document under its own key is a change back. Known bytes are only a retry.
--
--   p_verdict      that of the line, among p_verdicts
--   p_last         see dedup_reverts_1
--   replaced_at    the delivery that the line takes back, or null
--   likely_resend  it has no new control number; an XML invoice has none at all
create or replace function dedup_document_returns_1(
    p_lines dedup_line_1[], p_verdicts dedup_verdict_1[], p_verdict integer, p_last integer, out replaced_at timestamptz, out likely_resend boolean
)
language plpgsql volatile
as $$
declare
    v     constant dedup_verdict_1 := p_verdicts[p_verdict];
    v_key constant text := p_lines[v.line].key;
begin
    replaced_at := dedup_reverts_1(p_lines, v.line, coalesce(v.row_key, v_key), v.row_first, coalesce(v.matched, v_key), p_last);
    if replaced_at is not null then
        select case when not k.same_bytes then replaced_at end, k.same_envelope or v_key not like 'document:%'
        into replaced_at, likely_resend from dedup_known_copy_1(p_lines, p_verdicts, p_verdict) k;
    end if;
end
$$;
