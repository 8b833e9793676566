-- Returns when an arrival after a released copy was delivered, or has gone back to a delivered version, or null.
--
--   p_names  from dedup_document_names
create or replace function dedup_later_arrival(r dedup_request, p_names text[]) returns timestamptz
language plpgsql stable
as $$
begin
    return (
        with history as (
            -- All arrivals of the message, without this release and those that are queued behind it.
            select a.*,
                   bool_or(a.delivered_at is not null) over (partition by a.version) as version_delivered,
                   rank() over (
                       partition by a.keys[1], case when r.document_kind is not null then a.payload else a.version end
                       order by a.seen_at, a."offset") = 1 as new_envelope
            from dedup_arrivals(r.scope, r.row_key, r.first_seen_at) a
            where (a.release).id is distinct from r.id
              and ((a.release).state = 'queued' and a.delivered_at > r.queued_at) is not true
        ), later as (
            -- The same document's arrivals after the copy: by time, or without one by offset on the same partition.
            select h.* from history h
            where coalesce((h.seen_at, h."offset") > (r.seen_at, r."offset"), (
                      select (q.topic, q.partition) = (r.topic, r.partition) and h."offset" > r."offset"
                      from dedup_as_request((h.release).doc) q))
              and exists (select from unnest(h.keys) own, unnest(p_names) k where dedup_same_document(own, k))
              -- A row that a release has made is dated by that release, and not by its copy's arrival.
              and not (h."offset" = -1 and exists (
                  select from history o
                  where o.payload = h.payload
                    and (dedup_as_request((o.release).doc)).registered_at = r.first_seen_at))
        ), last_return as materialized (
            -- The last time that the partner sent the copy's version again, in a new envelope.
            select l.* from later l where l.version = coalesce(r.canonical, r.payload) and l.new_envelope
            order by l.seen_at desc nulls last, l."offset" desc limit 1
        )
        select coalesce(x.delivered_at, x.seen_at) from later x
        where (x.delivered_at is not null or (x.version_delivered and x.new_envelope))
          and not exists ( -- the partner has returned to this copy since, and no newer item stands for that
              select from last_return again
              where (again.seen_at, again."offset") >= (x.seen_at, x."offset")
                and (x.delivered_at is null or not again.version_delivered))
        limit 1);
end
$$;
