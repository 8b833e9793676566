-- Returns the type that a key names, spelled as in the header dedup-type, or null. See typeOf in internal/keys/rules.
create or replace function dedup_type_in(p_key text) returns text
language plpgsql immutable strict parallel safe
as $$
declare
    v_scheme constant text := split_part(p_key, ':', 1);
    v_first  constant text := split_part(split_part(p_key, '/', 1), ':', 2);
begin
    return case
        when v_scheme in ('document', 'body', 'idoc', 'hl7') then split_part(split_part(p_key, '/', 3), ':', 1)
        when v_scheme in ('fatturapa', 'ksef', 'vda') then v_first

        -- The key of a single message has 0062:0065 or ST01:ST02 after its control number.
        when v_scheme = 'edifact' then substring(p_key from '^(?:[^/]*/){3,4}[^/:]*:([A-Z]{6})(?:/|$)')
        when v_scheme = 'x12' then substring(p_key from '^(?:[^/]*/){3,4}(\d{3}):[^/:]*(?:/|$)')

        when v_scheme not in ('inv', 'ubl', 'cii') then null
        when v_first = 'cn' then 'CreditNote'
        when v_first = 'dn' then 'DebitNote'
        when v_first ~ '^(inv$|\d)' then 'Invoice'
        else v_first
    end;
end
$$;
