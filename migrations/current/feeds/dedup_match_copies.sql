-- Finds the files that repeat a delivered copy, which has a row of its own:
--
--     Tuesday's stock list equals Monday's, and is delivered under its own key
--     its retry has the contents of Monday's row, but belongs to Tuesday's
--
-- Returns one verdict for each such line, whose field matched has the key to take.
create or replace function dedup_match_copies(
    p_at timestamptz, p_lines dedup_line[], p_redelivered boolean[], p_verdicts dedup_verdict[]
) returns dedup_verdict[]
language plpgsql volatile
as $$
declare
    v_from  timestamptz;
    v_keys  text[];
    v_found dedup_verdict[];
    n       integer;
    taken   dedup_verdict;
    this    dedup_line;
begin
    -- A redelivery may have outlived the row of its contents, and then has no verdict.
    foreach n in array array(
        select v.line from unnest(p_verdicts) v
        union select unnest(array_positions(p_redelivered, true))
        except select v.line from unnest(p_verdicts) v where v.status = 'NEW')
    loop
        continue when p_lines[n].copy_key is null;
        this := p_lines[n];
        v_from := p_at - make_interval(hours => 1, secs => this.seconds);

        v_keys := null;
        if p_redelivered[n] then -- it stays with the row that its event names
            select array[e.key] into v_keys from dedup_event_at(this.topic, this.partition, this."offset") e;
        end if;

        if v_keys is null and this.kind = 'file' and this.envelope is not null then
            select array_agg(distinct t.row_key) into v_keys
            from dedup_transfers(array[this.envelope], v_from, p_at + interval '1 hour') t
            where (t.scope, t.flow) = (this.scope, split_part(this.account, ':', 2)) and t.row_key <> this.key;
            continue when v_keys is null and p_redelivered[n] is not true;
        end if;

        select d.key into taken.matched
        from unnest(coalesce(v_keys, array[this.copy_key])) k,
             lateral (select d.* from dedup_ledger d where d.h = dedup_digest(this.scope, k) offset 0) d
        where (d.scope, d.key, d.document_kind) = (this.scope, k, 'file.copy') and d.canonical_sha256 = this.canonical
          and (d.closed_at is null and d.expires_at > p_at
               or (d.origin_topic, d.origin_partition, d.origin_offset) = (this.topic, this.partition, this."offset"))
        limit 1;
        if found then
            taken.line := n;
            taken.head := n;
            v_found := array_append(v_found, taken);
        end if;
    end loop;

    return v_found;
end
$$;
