-- For a copy that was held because a newer version had overtaken it: returns when that one was delivered, or null if
-- the consumer no longer has it.
create or replace function dedup_overtaken_at(r dedup_request) returns timestamptz
language plpgsql stable
as $$
begin
    return (
        select v.at
        from dedup_request_event(r) e, dedup_versions(r.scope, r.row_key, e.row_first_seen_at) v
        where not v.rejected and not v.other_message and v.version <> coalesce(r.canonical, r.payload)
          and coalesce(v.record_time, v.at) > e.record_time
        limit 1);
end
$$;
