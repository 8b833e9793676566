-- Handles redelivered records that were NEW and are now duplicates, because their row was
-- closed. Each gets an event and moves to another hourly count. Returns the verdicts with
-- adds set for them.
create or replace function dedup_demote_2(
    p_at timestamptz, p_lines dedup_line_1[], p_times timestamptz[], p_verdicts dedup_verdict_1[]
) returns dedup_verdict_1[]
language plpgsql volatile
as $$
declare
    x record;
begin
    for x in
        select v.*, l.topic, l.partition, l.epoch, l."offset", l.scope, l.key, l.payload, l.source, l.account, l.bytes, own.first_seen_at
        from unnest(p_verdicts) with ordinality v,
             lateral (select (p_lines[v.line]).*) l,
             lateral (select min(d.first_seen_at) as first_seen_at from dedup_ledger d
                      where d.h = l.h and d.key = l.key and d.scope = l.scope
                        and (d.origin_offset, d.origin_epoch, d.origin_partition, d.origin_topic) = (l."offset", l.epoch, l.partition, l.topic)) own
        where not v.fresh and not v.adds and v.status in ('SEEN', 'DRIFT') and own.first_seen_at is not null
    loop
        continue when exists (select from dedup_event_of_1(x.scope, x.key, x.payload, x.topic, x.partition, x.epoch, x."offset"));
        p_verdicts[x.ordinality].adds := true;
        insert into dedup_sighting (seen_at, row_first_seen_at, row_key, matched, status, state, reason,
                                    origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
                                    scope, key, payload_sha256, source_service, flow, record_time)
        values (p_at, x.row_first, x.row_key, x.matched, x.status, case when x.status = 'DRIFT' then 'open' end, x.reason,
                1, x.topic, x.partition, x.epoch, x."offset", x.scope, x.key, x.payload, x.source, split_part(x.account, ':', 2),
                nullif(p_times[x.line], '-infinity'));
        perform dedup_account_1(x.account, date_trunc('hour', x.first_seen_at, 'UTC'), 'NEW', -1, -x.bytes);
        perform dedup_account_1(x.account, date_trunc('hour', p_at, 'UTC'), x.status, 1, x.bytes);
    end loop;
    return p_verdicts;
end
$$;
