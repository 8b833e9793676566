-- Gives a document that adds or omits its issuer the alias under which it is known, so that the later
-- steps see one key. Such aliases have one digest, and dedup_live_rows_1 has found the stored ones.
-- A primary key stays as it is, because the record's event is found by it.
--
--     order 1 of buyer B is NEW, and so is order 1 of buyer C
--     a cancellation of order 1 names no buyer: it meets the first, and needs a review because there are two
--
--     a change of order 2 names no buyer and is NEW; order 2 of buyer B meets it
--     that row is now B's, so order 2 of buyer C is NEW
--
-- lines and stored are null if nothing has changed.
create or replace function dedup_meet_issuers_2(
    p_at timestamptz, p_stored dedup_row_1[], p_clocks boolean[], inout lines dedup_line_1[], inout on_drift text[], out stored dedup_row_1[]
)
language plpgsql volatile
as $$
declare
    v_shared bigint[];      -- the digests that stand for several keys
    v_known  dedup_row_1[]; -- per head: its row
    v_first  dedup_line_1;  -- of those with the current digest
    v_rows   text[];        -- their keys that have or get a row
    v_owners text[];        -- the keys that the row without an issuer stands for
    v_met    text;
    r        dedup_row_1;
    x        dedup_line_1;
begin
    v_shared := array(
        select (a.l).h from (select unnest(lines) as l offset 0) a where coalesce((a.l).alias_of, dedup_document_1((a.l).reason, 'kind')) is not null
        group by 1 having min((a.l).head) < max((a.l).head)
        union all
        select lines[s.nth].h from unnest(p_stored) s where s.key <> lines[s.nth].key or s.drift_count > 0 and split_part(s.key, '/', 6) = 'any');
    if cardinality(v_shared) = 0 then
        lines := null; -- spares the caller a copy
        return;
    end if;
    foreach r in array p_stored loop
        v_known[r.nth] := r;
    end loop;
    foreach x in array array(
        select l from unnest(lines) l
        where coalesce(l.alias_of, dedup_document_1(l.reason, 'kind')) is not null and (l.h in (select unnest(v_shared))) is true and p_clocks[l.line] is not true
        order by l.scope, l.h, l.nth)
    loop
        if (x.scope, x.h) is distinct from (v_first.scope, v_first.h) then
            v_first := x;
            v_rows := '{}';
            v_owners := null;
        end if;
        r := v_known[x.head];
        v_met := coalesce(r.key, case when v_known[v_first.head].key is null and dedup_same_document_1(x.key, v_first.key) then v_first.key end, x.key);
        if v_met <> x.key and x.alias_of is null and split_part(v_met, '/', 6) = 'any' then
            if v_owners is null then
                select coalesce(array_agg(distinct e.key), array[x.key]) into v_owners from dedup_row_events_1(x.scope, v_met, r.first_seen_at) e
                where e.key <> v_met and dedup_same_document_1(e.key, v_met);
            end if;
            if x.key <> all(v_owners) then
                v_met := x.key;
                v_known[x.head] := null;
            end if;
        end if;
        if r.key is null and v_met <> x.key then
            lines[x.nth].head := v_first.head;
        end if;
        if x.alias_of is not null then
            lines[x.nth].key := v_met;
        end if;
        if v_met <> all(v_rows) then
            v_rows := array_append(v_rows, v_met);
        end if;
        continue when v_met = x.key and x.alias_of is not null or coalesce(on_drift[x.line], 'review') = 'review' or x.key <> dedup_without_issuer_1(x.key);
        if cardinality(v_rows) > 1 or exists (
            select from dedup_ledger d where d.h = x.h and d.scope = x.scope and d.key <> v_met and d.closed_at is null and d.expires_at > p_at
              and ((d.origin_topic, d.origin_partition) = (x.topic, x.partition) and d.origin_offset > x."offset") is not true) -- a redelivery keeps its verdict
        then
            on_drift[x.line] := 'review';
        end if;
    end loop;
    stored := array(select s from unnest(p_stored) s where v_known[s.nth].key is not null);
end
$$;
