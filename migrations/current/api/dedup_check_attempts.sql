-- Fails if a client reuses an attempt ID for other content of the same document. The request would be taken for a
-- retry, and get the answer and ID of the earlier content. The error's detail is the line.
-- The parameters and the period are those of dedup_retries.
create or replace function dedup_check_attempts(
    p_at timestamptz, p_lines dedup_line[], p_windows integer[], p_named boolean[]
) returns void
language plpgsql volatile
as $$
declare
    v_window constant interval := make_interval(secs => (select max(w) from unnest(p_windows) w));
    v_from   constant timestamptz := p_at - greatest(v_window, interval '14 days') - interval '1 hour';
    v_until  constant timestamptz := dedup_horizon(p_at);
    v_line   integer;
begin
    -- k is one key of the request l, and d a row of that key. sent lists the row's first copy and all later ones.
    select k.line into v_line
    from unnest(p_lines) k,
         lateral (select (p_lines[k.line]).*) l,
         lateral (select d.* from dedup_ledger d
                  where d.h = k.h and d.first_seen_at >= v_from and d.first_seen_at < v_until
                    and d.scope = k.scope and dedup_same_document(d.key, k.key)
                    and (d.closed_at is null or d.closed_by in ('taken_over', 'learned'))
                  offset 0) d,
         lateral (select d.origin_gate, d.origin_client, d.origin_attempt, d.payload_sha256, d.canonical_sha256
                  union all
                  select (e.event).origin_gate, (e.event).origin_client, (e.event).origin_attempt,
                         (e.event).payload_sha256,
                         case when e.status = 'SEEN' then d.canonical_sha256 else (e.event).canonical_sha256 end
                  from dedup_row_events(d.scope, coalesce(d.alias_of, d.key), d.first_seen_at) e
                  where e.place is not null /* no request is packed */) sent
    where p_named[k.line]
      and sent.origin_gate = dedup_gate_api() and sent.origin_client = l.client and sent.origin_attempt = l.attempt
    -- The attempt is known, and none of its copies has this payload.
    group by k.line
    having bool_or(sent.payload_sha256 = l.payload
                   or l.mode <> 'raw' and sent.canonical_sha256 = l.canonical) is not true
    limit 1;

    if found then
        raise exception 'the attempt has sent this document with other content'
            using errcode = '22DL1', detail = v_line;
    end if;
end
$$;
