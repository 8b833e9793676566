-- How does the payload differ from what the consumer has?
--
-- reason is the code that a clerk sees, should the record need a review: hash.body/4, drift.other_document and so on.
-- expected is true if the document's earlier versions call for this one, so that it passes like a declared change.
--
-- The planner inlines it.
create or replace function dedup_differs(
    p_lines dedup_line[], p_stored dedup_row[], p_line dedup_line, p_verdict dedup_verdict,
    p_facts dedup_facts, p_pending dedup_pending, p_gone dedup_gone
) returns dedup_difference
language sql volatile
as $$
    select case
        -- A message that is keyed by its envelope or an ID.
        when p_line.kind is null then
            row(public.dedup_alias_differs(p_line, p_verdict, p_facts.other_document, p_facts.aliases), false)
                ::public.dedup_difference

        -- A document under its own key.
        when p_facts.other_document and p_verdict.matched like 'body:%' then
            row('drift.same_body', false)::public.dedup_difference
        when public.dedup_same_invoice(p_line, p_verdict) then
            row('drift.same_invoice', false)::public.dedup_difference
        when p_facts.other_document then
            row('drift.other_document', false)::public.dedup_difference
        when p_gone.delivered then
            row(p_verdict.reason, false)::public.dedup_difference
        else public.dedup_document_differs(
            p_line, p_verdict, p_stored[p_verdict.hit].place, p_lines[p_verdict.head].kind, p_pending.kinds,
            p_undecided => not p_facts.own and p_facts.item_at is null
                           and not public.dedup_among(p_facts, p_pending.in_review))
    end
$$;
