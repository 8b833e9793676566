-- Says why a release would harm the consumer although its payload is not in clean. For example, version 2 of an
-- order waits for review while version 3 passes: releasing it now would undo version 3. Without a reason it returns
-- no row. The first reason that applies counts, and at says since when.
--
--   later     a newer version of the document was delivered, or a delivered version arrived later, in a new envelope
--   document  the copy is another document than its original, and that document was delivered with other content
--   current   the copy is a change back, but the consumer has rejected the change and so has this version
--   reopened  the key was reopened for a resend, which would pass as well
--
-- The planner inlines it. The rare reasons are in PL/pgSQL, and are asked only if they can apply.
create or replace function dedup_superseded(r dedup_request) returns table (how text, at timestamptz)
language sql stable
as $$
    select x.how, x.at
    from public.dedup_document_names(r) n,
         lateral (values
             (1, 'later', coalesce(
                 case when cardinality(n.names) > 0 and exists (select from public.dedup_may_be_followed(r))
                      then public.dedup_later_arrival(r, n.names) end,
                 case when r.reason = 'drift.late' then public.dedup_overtaken_at(r) end,
                 case when r.elsewhere is not null then public.dedup_later_elsewhere(r, n.documents[1]) end)),
             (2, 'document', (select d.at from public.dedup_document_rows(r, n.documents) d limit 1)),
             (3, 'current', case when r.reason = 'drift.reverted' then public.dedup_still_current(r) end),
             (4, 'reopened', (select o.at from public.dedup_reopened(r, n.documents) o))
         ) x (rank, how, at)
    where x.at is not null
    order by x.rank
    limit 1
$$;
