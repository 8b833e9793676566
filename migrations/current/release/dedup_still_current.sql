-- A was delivered, then B, and the released copy is A again. Returns when A was delivered if the consumer has
-- rejected B, and so still has A. Otherwise it returns null.
create or replace function dedup_still_current(r dedup_request) returns timestamptz
language plpgsql stable
as $$
declare
    c_version constant bytea := coalesce(r.canonical, r.payload);
begin
    return (
        select v.at
        from dedup_request_event(r) e,
             lateral (select v.* from dedup_versions(r.scope, r.row_key, e.row_first_seen_at) v
                      where not v.rejected and not v.other_message and v.delivery is distinct from r.id::text
                      order by v.at desc, v."offset" desc limit 1) v
        where v.version = c_version
          and exists (select from dedup_rejections(r.scope, r.row_key, r.first_seen_at) x
                      where x.version <> c_version));
end
$$;
