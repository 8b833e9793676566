-- Stores the events of a chunk's plain resends in packs, and returns their lines; see README.md for which those are.
--
--   p_resends   per line: the index of its verdict, if that is a SEEN without a reason code whose event is kept
--   p_ordinals  per line: which duplicate of its row it is
create or replace function dedup_pack_resends(
    p_at timestamptz, p_lines dedup_line[], p_stored dedup_row[], p_verdicts dedup_verdict[],
    p_resends integer[], p_ordinals bigint[]
) returns integer[]
language plpgsql volatile
as $$
declare
    c_long_window constant integer := 24 * 60 * 60;
    v_month       constant timestamptz := date_trunc('month', p_at, 'UTC');
    v_next_month  constant timestamptz := (v_month at time zone 'UTC' + interval '1 month') at time zone 'UTC';
    v_packed      integer[];
begin
    with resends as (
        select l.line, v.row_first, p_ordinals[l.line] as ordinal,
               l.topic, l.partition, l.epoch, l."offset", l.scope, l.account, l.source, l.key, l.payload, l.record_time,
               dedup_term(l.payload, l.h, v.row_first) as term,
               coalesce(p_stored[v.hit].expires_at, p_at + make_interval(secs => p_lines[v.head].seconds)) as expires_at
        from unnest(p_lines) l, lateral (select (p_verdicts[p_resends[l.nth]]).*) v
        where p_resends[l.nth] is not null and not l.observed and l.seconds >= c_long_window and not l.record_clock
          and l.payload = coalesce(p_stored[v.hit].payload, p_lines[v.head].payload)
          and v.row_first >= v_month and v.row_first < v_next_month
          and num_nonnulls(l.kind, l.envelope, l.number, l.file, l.source_name, l.sender, l.sent_by, l.feed) = 0
        offset 0
    ), packs as (
        select dedup_block(r."offset") as block, r.partition, r.epoch, r.topic, r.scope, r.account, r.source,
               min(r.expires_at) as expires_at,
               array_agg(r.line) as lines,
               array_agg(r."offset") as offsets,
               array_agg(r.ordinal) as ordinals,
               array_agg(r.row_first) as row_firsts,
               array_agg(r.record_time) as record_times,
               array_agg(r.payload) as payloads,
               array_agg(r.key) as keys,
               array_to_tsvector(array_agg(r.term)) as terms
        from resends r
        group by 1, 2, 3, 4, 5, 6, 7
        having count(*) >= dedup_least_packed()
    ), inserted as (
        insert into dedup_pack (
            seen_at, expires_at, origin_block, origin_partition, origin_epoch, origin_topic,
            scope, flow, source_service,
            origin_offsets, retry_numbers, row_firsts, record_times, terms, payloads, keys)
        select
            p_at, p.expires_at, p.block, p.partition, p.epoch, p.topic,
            p.scope, split_part(p.account, ':', 2), p.source,
            p.offsets, p.ordinals, p.row_firsts, p.record_times, p.terms, p.payloads, p.keys
        from packs p
    )
    select array(select unnest(p.lines) from packs p) into v_packed;

    return v_packed;
end
$$;
