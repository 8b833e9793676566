-- Looks up the rows that redelivered records inserted earlier.
--
--   rejected  lines whose row was closed because an output rejected them. They stay
--             INVALID, or they would be NEW and rejected for ever.
--   expired   per line, its own row if that has expired; an alias's row if recovery
--             closed the primary key's. The record is still judged by it. Otherwise:
--
--     R is registered and its batch aborted; a copy is SEEN of R
--     the window ends and another copy is NEW
--     R is redelivered and is SEEN: no record of the first window reaches clean
create or replace function dedup_redelivery(
    p_at timestamptz, p_lines dedup_line[], p_redelivered boolean[], out rejected integer[], out expired dedup_row[]
)
language plpgsql volatile
as $$
begin
    with own as (
        select * from dedup_own_rows(p_lines, p_redelivered)
    ), latest as (
        select distinct on (o.nth) o.* from own o where o.closed_by is null order by o.nth, o.first_seen_at desc
    )
    select array(select distinct o.line from own o where o.nth = o.line and o.closed_by = 'output.rejected'),
           array(select distinct on (o.line) o.stored from latest o where o.expires_at <= p_at order by o.line, o.nth)
    into rejected, expired;

    -- A rejected correction has no row that says so, only its event.
    rejected := rejected || array(
        select l.line from unnest(p_lines) l
        where l.nth = l.line and p_redelivered[l.nth]
          and (l.on_drift in ('pass', 'declared') or l.kind is not null)
          and exists (select from dedup_sighting s
                      where (s.origin_topic, s.origin_partition, s.origin_offset, s.origin_epoch)
                            = (l.topic, l.partition, l."offset", l.epoch)
                        and s.state is not null and s.reason = 'output.rejected'
                      offset 0));
end
$$;
