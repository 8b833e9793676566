-- Returns the last row of a document that has ended after the document's date, or null; see dedup_find_ended.
-- It looks at the rows that were first seen from p_from to p_until. The consumer must still have a version.
create or replace function dedup_ended_row(p_at timestamptz, p_from timestamptz, p_until timestamptz, l dedup_line)
returns dedup_row
language plpgsql volatile
as $$
begin
    return (
        select dedup_as_row(l.nth, d.ctid, d) from dedup_ledger d
        where d.h = l.h and d.first_seen_at >= p_from and d.first_seen_at < p_until
          and d.scope = l.scope and dedup_same_document(d.key, l.key)
          and d.closed_at is null and d.window_end is null
          and d.expires_at <= p_at and d.expires_at > l.issued::timestamp at time zone 'UTC'
          and not exists (select from dedup_in_gap(d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset))
          and dedup_nothing_stands(d.scope, coalesce(d.alias_of, d.key), d.first_seen_at) is null
        order by d.first_seen_at desc
        limit 1);
end
$$;
