-- Returns the alias that names an invoice in every format, or null; see dedup_same_invoice.
--
--   p_aliases  of its record, separated by spaces
create or replace function dedup_invoice_name(p_aliases text) returns text
language plpgsql immutable strict
as $$
declare
    v_alias text;
begin
    foreach v_alias in array string_to_array(p_aliases, ' ') loop
        if v_alias like 'inv:%' and v_alias not like '%/flow:%' then
            return v_alias;
        end if;
    end loop;
    return null;
end
$$;
