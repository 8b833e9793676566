-- Gives a document that adds or omits its issuer the alias under which it is known, so that the later
-- steps see one key. Such aliases have one digest, and dedup_live_rows has found the stored ones.
-- A primary key stays as it is, because the record's event is found by it.
--
--     order 1 of buyer B is NEW, and so is order 1 of buyer C
--     a cancellation of order 1 names no buyer: it meets the first, and needs a review because there are two
--
--     a change of order 2 names no buyer and is NEW; order 2 of buyer B meets it
--     that row is now B's, so order 2 of buyer C is NEW
--
-- lines and stored are null if nothing has changed.
create or replace function dedup_meet_issuers(
    p_at timestamptz, p_stored dedup_row[], inout lines dedup_line[], out stored dedup_row[]
)
language plpgsql volatile
as $$
declare
    v_shared bigint[];       -- the digests that stand for several keys
    v_visit  dedup_line[]; -- the lines that have one, by digest
    v_known  dedup_row[];  -- per head: its row

    -- About the lines with the current digest:
    v_first  dedup_line;   -- the first of them
    v_rows   text[];         -- their keys that have or get a row
    v_owners text[];         -- the keys that the row without an issuer stands for

    this     dedup_line;
    v_row    dedup_row;
    v_met    text;           -- the key of the row that this line meets

    is_alias     boolean;
    is_ambiguous boolean;
begin
    v_shared := array(
        select (a.l).h from (select unnest(lines) as l offset 0) a
        where coalesce((a.l).alias_of, (a.l).kind) is not null
        group by 1
        having min((a.l).head) < max((a.l).head)
        union all
        select lines[s.nth].h from unnest(p_stored) s
        where s.key <> lines[s.nth].key or s.drift_count > 0 and split_part(s.key, '/', 6) = 'any');
    if cardinality(v_shared) = 0 then
        lines := null; -- spares the caller a copy
        return;
    end if;

    foreach v_row in array p_stored loop
        v_known[v_row.nth] := v_row;
    end loop;

    v_visit := array(
        select l from unnest(lines) l
        where coalesce(l.alias_of, l.kind) is not null
          and (l.h in (select unnest(v_shared))) is true
          and not l.record_clock
        order by l.scope, l.h, l.nth);

    foreach this in array v_visit loop
        if (this.scope, this.h) is distinct from (v_first.scope, v_first.h) then
            v_first := this;
            v_rows := '{}';
            v_owners := null;
        end if;
        is_alias := this.alias_of is not null;

        -- The line meets its stored row, or else the row that the first line is about to insert.
        v_row := v_known[this.head];
        v_met := case
            when v_row.key is not null then v_row.key
            when v_known[v_first.head].key is null and dedup_same_document(this.key, v_first.key) then v_first.key
            else this.key end;

        -- A row without an issuer belongs to the first issuer that has met it. Any other gets a row of its own.
        if v_met <> this.key and not is_alias and split_part(v_met, '/', 6) = 'any' then
            if v_owners is null then
                select coalesce(array_agg(distinct e.key), array[this.key]) into v_owners
                from dedup_row_events(this.scope, v_met, v_row.first_seen_at) e
                where e.key <> v_met and dedup_same_document(e.key, v_met);
            end if;

            if this.key <> all(v_owners) then
                v_met := this.key;
                v_known[this.head] := null;
            end if;
        end if;

        -- Point the line at that row.
        if v_row.key is null and v_met <> this.key then
            lines[this.nth].head := v_first.head;
        end if;
        if is_alias then
            lines[this.nth].key := v_met;
        end if;
        if v_met <> all(v_rows) then
            v_rows := array_append(v_rows, v_met);
        end if;

        -- A line without an issuer needs a review if several issuers have its number.
        continue when is_alias and v_met = this.key;
        continue when lines[this.line].on_drift = 'review';
        continue when this.key <> dedup_without_issuer(this.key);

        is_ambiguous := cardinality(v_rows) > 1 or exists (
            select from dedup_ledger d
            where d.h = this.h and d.scope = this.scope and d.key <> v_met
              and d.closed_at is null and d.expires_at > p_at
              -- A redelivery keeps its verdict, so the rows of later records do not count.
              and ((d.origin_topic, d.origin_partition) = (this.topic, this.partition)
                   and d.origin_offset > this."offset") is not true);
        if is_ambiguous then
            lines[this.line].on_drift := 'review';
        end if;
    end loop;

    stored := array(select s from unnest(p_stored) s where v_known[s.nth].key is not null);
end
$$;
