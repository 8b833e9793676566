-- Returns the row of an API document as an array of one, if an equal copy of it is simply SEEN, and otherwise null.
-- It must be the document's only row since p_from, and nothing but equal copies may have happened to it.
-- Whatever lets dedup_undecided reconsider a SEEN must give null here.
create or replace function dedup_unchanged_row(
    p_at timestamptz, p_from timestamptz, p_line dedup_line, p_named boolean
) returns dedup_row[]
language plpgsql volatile
as $$
declare
    v_rows  dedup_row[];
    is_live boolean;
    r       dedup_row;
begin
    select array_agg(dedup_as_row(1, d.ctid, d)), bool_and(d.closed_at is null and d.expires_at > p_at)
    into v_rows, is_live
    from dedup_ledger d
    where d.h = p_line.h and d.first_seen_at >= p_from and d.scope = p_line.scope;
    r := v_rows[1];

    if v_rows is null or cardinality(v_rows) > 1 or not is_live or r.key <> p_line.key or r.alias_of is not null then
        return null;
    end if;

    -- It has other versions, or was withdrawn or rejected.
    if r.drift_count > 0 or r.attempt like '% (given back)'
       or cardinality(dedup_rejected_rows(array[p_line], v_rows)) > 0 then
        return null;
    end if;

    -- It may be an orphan; see dedup_close_orphans.
    if r.topic is not null then
        if exists (select from dedup_gap g where g.topic_id = r.topic and g.partition = r.partition) then
            return null;
        end if;
    end if;

    -- The attempt has made the row, or has met it before.
    if (r.client, r.attempt) = (p_line.client, p_line.attempt) then
        return null;
    end if;
    if p_named and r.retry_count > 0 then
        perform from dedup_row_events(p_line.scope, r.key, r.first_seen_at) e
        where e.place is not null -- no request is packed
          and (e.event).origin_client = p_line.client and (e.event).origin_attempt = p_line.attempt;
        if found then
            return null;
        end if;
    end if;

    return v_rows;
end
$$;
