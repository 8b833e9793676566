-- Gives a document that adds or omits its issuer the alias under which it is known, so that the later
-- steps see one key. Such aliases have one digest, and dedup_live_rows_1 has found the stored ones.
-- A primary key stays as it is, because the record's event is found by it.
--
--     order 1 of buyer B is NEW, and so is order 1 of buyer C
--     a cancellation of order 1 names no buyer: it meets the first, and needs a review because there are two
--
-- lines is null if nothing has changed.
create or replace function dedup_meet_issuers_1(
    p_at timestamptz, p_stored dedup_row_1[], p_clocks boolean[], inout lines dedup_line_1[], inout on_drift text[]
)
language plpgsql volatile
as $$
declare
    v_shared bigint[]; -- the digests that stand for several keys
    v_known  text[];   -- per head: the key of its row
    v_met    text;
    x        record;
begin
    v_shared := array(
        select (a.l).h from (select unnest(lines) as l offset 0) a where coalesce((a.l).alias_of, dedup_document_1((a.l).reason, 'kind')) is not null
        group by 1 having min((a.l).head) < max((a.l).head)
        union all
        select lines[r.nth].h from unnest(p_stored) r where r.key <> lines[r.nth].key);
    if cardinality(v_shared) = 0 then
        lines := null; -- spares the caller a copy
        return;
    end if;
    for x in select r.nth, r.key from unnest(p_stored) r loop
        v_known[x.nth] := x.key;
    end loop;
    for x in
        select l.nth, l.line, l.head, l.h, l.scope, l.key, l.alias_of, first_value(l.head) over w as first_head, array_agg(l.key) over w as earlier
        from unnest(lines) l
        where coalesce(l.alias_of, dedup_document_1(l.reason, 'kind')) is not null and (l.h in (select unnest(v_shared))) is true and p_clocks[l.line] is not true
        window w as (partition by l.scope, l.h order by l.nth)
    loop
        v_met := coalesce(v_known[x.head], x.key);
        if v_known[x.head] is null and v_known[x.first_head] is null and dedup_same_document_1(x.key, x.earlier[1]) then
            v_met := x.earlier[1];
            lines[x.nth].head := x.first_head;
        end if;
        if x.alias_of is not null then
            lines[x.nth].key := v_met;
        end if;
        continue when v_met = x.key or coalesce(on_drift[x.line], 'review') = 'review' or x.key <> dedup_without_issuer_1(x.key);
        if exists (select from unnest(x.earlier) k where k not in (x.key, v_met)) or exists (
            select from dedup_ledger d where d.h = x.h and d.scope = x.scope and d.key <> v_met and d.closed_at is null and d.expires_at > p_at)
        then
            on_drift[x.line] := 'review';
        end if;
    end loop;
end
$$;
