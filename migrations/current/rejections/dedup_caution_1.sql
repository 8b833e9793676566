-- Says why an item with the reason drift.rejected must not be released along with many others, or returns null.
--
--   changed   the consumer has rejected another version than this one
--   released  it has rejected a release of this version, which may have been a mistake
--   replaced  it has a later version
--
--   p_doc, p_key  state.Resend, and the primary key of its row
create or replace function dedup_caution_1(p_doc jsonb, p_key text) returns text
language plpgsql stable
as $$
declare
    latest record;
begin
    select v.how, v.rejection into latest
    from dedup_versions_1(p_doc->>'scope', p_key, (p_doc->>'firstSeenAt')::timestamptz) v
    where v.rejected and case
        when p_doc ? 'repeats' then v.rejection->>'id' = p_doc->>'repeats'
        else v.payload = decode(p_doc->>'sha256', 'hex') or v.version = decode(p_doc#>>'{document,canonical}', 'hex')
    end
    order by v.rejection->>'at' desc
    limit 1;

    if not found then
        return 'changed';
    elsif latest.how = 'release' or (latest.rejection#>>'{rejected,released}')::boolean then
        return 'released';
    elsif (dedup_successor_1(latest.rejection, '-infinity')).outcome in ('replaced', 'followed') then
        return 'replaced';
    end if;
    return null;
end
$$;
