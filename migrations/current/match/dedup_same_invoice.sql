-- Says whether a document has met the row of another key by its seller's VAT ID, number and year, as
-- docalias.IsInvoiceName does. That row's invoice had another format, sender or recipient. The planner inlines it.
create or replace function dedup_same_invoice(p_line dedup_line, p_verdict dedup_verdict) returns boolean
language sql immutable
as $$
    select (p_verdict.matched like 'inv:%' and p_verdict.matched not like '%/flow:%'
            and p_verdict.row_key is not null and p_line.kind is not null) is true
$$;
