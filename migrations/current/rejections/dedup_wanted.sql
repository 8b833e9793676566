-- Says what becomes of the next copy of a version that the consumer has rejected:
--
--     null    the version was never rejected
--     no      it was delivered again since, so the next copy is an ordinary resend
--     pass    the next copy goes to clean
--     review  a person decides, because the version had needed a release, or a later one was delivered
--
-- It counts deliveries and does not compare their times, because recovered events have the time of their recovery.
-- A rejection stores what was delivered before it; see dedup_give_back.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   p_payload, p_version     the copy's raw hash, and the one that equal payloads share
--   p_pending                the versions that earlier lines of the chunk deliver
--   rejected_at              the time of the last rejection
create or replace function dedup_wanted(
    p_scope text, p_key text, p_first timestamptz, p_payload bytea, p_version bytea, p_pending bytea[],
    out wanted text, out rejected_at timestamptz
)
language plpgsql volatile
as $$
declare
    latest record; -- the version's last rejection
begin
    select x.*, bool_or((x.facts->>'released')::boolean) over () as released into latest
    from dedup_rejections(p_scope, p_key, p_first) x
    where x.payload = p_payload or x.version = p_version
    order by x.at desc limit 1;
    if not found then
        return;
    end if;
    rejected_at := latest.at;

    -- An imported document and its file can have a row each; see dedup_reject_import. The version may have been
    -- delivered again from the other row.
    if latest.facts ? 'file' then -- this is the document's row
        select w.wanted into wanted
        from jsonb_to_record(latest.facts->'file') f (scope text, key text, first timestamptz),
             dedup_wanted(f.scope, f.key, f.first, latest.payload, latest.payload, null) w;
        if wanted = 'no' then
            return;
        end if;
    elsif p_key like 'file:%' and exists ( -- this is the file's row
        select
        from (select d.doc from dedup_decision d
              where d.kind = 'reject' and d.doc#>>'{rejected,sha256}' = encode(latest.payload, 'hex') offset 0) d,
             dedup_versions(d.doc->>'scope', d.doc->>'key', (d.doc->>'firstSeenAt')::timestamptz) v
        where (d.doc#>>'{rejected,file,scope}', d.doc#>>'{rejected,file,key}') = (p_scope, p_key)
          and (d.doc#>>'{rejected,file,first}')::timestamptz = p_first
          and not v.rejected and v.version = decode(d.doc#>>'{rejected,version}', 'hex'))
    then
        wanted := 'no';
        return;
    end if;

    with kept as (
        -- What the consumer has, or is about to get from this chunk.
        select x.version, x.payload from dedup_versions(p_scope, p_key, p_first) x where not x.rejected
        union all
        select v, v from unnest(p_pending) v
    ), compared as (
        select d.version,
               d.payload in (p_payload, latest.payload) or d.version in (p_version, latest.version) as equal,
               count(*) over (partition by d.version) as times
        from kept d
    )
    select case
        when count(*) filter (where d.equal) > (latest.facts->>'equalBefore')::bigint then 'no'
        when latest.released
             -- Another version counts as later if it was delivered twice, or is not among the earlier ones.
             or bool_or(not d.equal
                        and (d.times > 1 or not latest.facts->'earlier' ? encode(substr(d.version, 1, 8), 'hex')))
            then 'review'
        else 'pass' end
    into wanted
    from compared d;
end
$$;
