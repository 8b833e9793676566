-- Says whether the consumer has rejected a version, and still wants it. It compares sets and not times,
-- because recovered events have the time of their recovery.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   p_pending    the versions that earlier lines of the chunk deliver
--   wanted       null: never rejected. no: delivered since. pass: the next copy goes to clean.
--                review: it had needed a release, or a later version was delivered.
--   rejected_at  the last time
create or replace function dedup_wanted_1(
    p_scope text, p_key text, p_first timestamptz, p_payload bytea, p_version bytea, p_pending bytea[], out wanted text, out rejected_at timestamptz
)
language plpgsql volatile
as $$
declare
    r record;
begin
    select x.*, bool_or((x.facts->>'released')::boolean) over () as released into r from dedup_rejections_1(p_scope, p_key, p_first) x
    where x.payload = p_payload or x.version = p_version order by x.at desc limit 1;
    if found then
        rejected_at := r.at;
        if r.facts ? 'file' then -- it may have been sent again from that row; see dedup_reject_import_1
            select w.wanted into wanted
            from jsonb_to_record(r.facts->'file') f (scope text, key text, first timestamptz),
                 dedup_wanted_1(f.scope, f.key, f.first, r.payload, r.payload, null) w;
            if wanted = 'no' then
                return;
            end if;
        elsif p_key like 'file:%' and exists ( -- or the reverse: its copy was released from the row of its import
            select from (select d.doc from dedup_decision d
                         where d.kind = 'reject' and d.doc#>>'{rejected,sha256}' = encode(r.payload, 'hex') offset 0) d,
                        dedup_versions_1(d.doc->>'scope', d.doc->>'key', (d.doc->>'firstSeenAt')::timestamptz) v
            where (d.doc#>>'{rejected,file,scope}', d.doc#>>'{rejected,file,key}') = (p_scope, p_key)
              and (d.doc#>>'{rejected,file,first}')::timestamptz = p_first
              and not v.rejected and v.version = decode(d.doc#>>'{rejected,version}', 'hex'))
        then
            wanted := 'no';
            return;
        end if;

        select case when count(*) filter (where d.equal) > (r.facts->>'equalBefore')::bigint then 'no'
                    when r.released or bool_or(not d.equal and (d.times > 1 or not r.facts->'earlier' ? encode(substr(d.version, 1, 8), 'hex'))) then 'review'
                    else 'pass' end into wanted
        from (select d.version, d.payload in (p_payload, r.payload) or d.version in (p_version, r.version) as equal, count(*) over (partition by d.version) as times
              from (select x.version, x.payload from dedup_versions_1(p_scope, p_key, p_first) x where not x.rejected
                    union all select v, v from unnest(p_pending) v) d) d;
    end if;
end
$$;
