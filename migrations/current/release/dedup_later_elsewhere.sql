-- Returns when a later version than a released copy was delivered from a row that other key rules gave its document,
-- or null.
--
--   p_document  the document's key under today's rules
create or replace function dedup_later_elsewhere(r dedup_request, p_document text) returns timestamptz
language plpgsql stable
as $$
begin
    return (
        select a.at
        from unnest(r.elsewhere) o,
             dedup_rows_since(o.scope, o.key, r.since) d,
             lateral (select * from dedup_versions(d.scope, d.key, d.first_seen_at) offset 0) a
        where d.closed_at is null and not a.rejected
          and case when (a.topic, a.partition) = (r.topic_id, r.partition) then a."offset" > r."offset"
                   else a.at > least(r.seen_at, ( -- a recovered event has the time of its recovery
                       select e.record_time from dedup_request_event(r) e)) end
          and (d.scope, d.key) is distinct from (r.document_scope, p_document)
        limit 1);
end
$$;
