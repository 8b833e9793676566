-- Says whether two keys are of one type of document, and name different recipients in their envelopes or groups.
-- See docalias.Addressee. Two formats spell one recipient differently, so they are not compared.
create or replace function dedup_other_recipient(a text, b text) returns boolean
language sql immutable
as $$
    select a like 'document:%' and b like 'document:%'
       and split_part(split_part(a, '/', 3), ':', 1) = split_part(split_part(b, '/', 3), ':', 1)
       and (split_part(a, '/', 2), split_part(a, '/to:', 2)) <> (split_part(b, '/', 2), split_part(b, '/to:', 2))
$$;
