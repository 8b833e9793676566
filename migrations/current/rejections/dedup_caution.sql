-- Says why an item with the reason drift.rejected must not be released along with many others, or returns null.
--
--   changed   the consumer has rejected another version than this one
--   released  it has rejected a release of this version, which may have been a mistake
--   replaced  it has a later version
--   sequence  it is a partial change, and the consumer has a later one, or will not get the order before it
--   followed  see dedup_state_caution
create or replace function dedup_caution(r dedup_request) returns text
language plpgsql stable
as $$
declare
    latest record;
begin
    -- The last rejected delivery of the version that is to be released.
    select v.how, v.kind, v.at, v."offset", v.rejection into latest
    from dedup_versions(r.scope, r.row_key, r.first_seen_at) v
    where v.rejected and case
        when r.repeats is not null then v.rejection->>'id' = r.repeats::text
        else v.payload = r.payload or v.version = r.canonical
    end
    order by v.rejection->>'at' desc
    limit 1;

    if not found then
        return 'changed';
    elsif latest.how = 'release' or (latest.rejection#>>'{rejected,released}')::boolean then
        return 'released';
    elsif (dedup_successor(latest.rejection, '-infinity')).outcome in ('replaced', 'followed') then
        return 'replaced';
    end if;

    if latest.kind = 'change' and exists (
        select from dedup_versions(r.scope, r.row_key, r.first_seen_at) v
        where case
            -- The consumer has a later change.
            when (v.at, v."offset") > (latest.at, latest."offset") then
                v.kind = 'change' and not v.rejected and (v.release ? 'repeats') is not true
            -- The order before it was rejected too, and its own item is dismissed or left to a held copy.
            else v.kind <> 'change' and exists (
                select from dedup_decision d
                where d.id = (v.rejection->>'id')::uuid and d.item_state in ('held', 'dismissed'))
        end)
    then
        return 'sequence';
    end if;

    return dedup_state_caution(r);
end
$$;
