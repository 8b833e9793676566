-- A step of dedup_import_documents: turns verdicts into what the import does. It writes nothing.
--
--   states     per record: 1 a first copy, 7 a new version, 2 a resend, 3 a changed copy, which is only listed
--   reasons    of a changed copy. It is correction for a version from before a live row's last delivery.
--   originals  of a changed copy: the payload hash of the version that the consumer had at its time
--   events     the versions and resends that are stored
--
-- The verdicts take a file for its document's latest arrival. When an import is repeated, or
-- reads another channel's folder, later versions are already stored, and must not count.
create or replace function dedup_import_outcomes(
    p_lines dedup_line[], p_records integer, p_stored dedup_row[], p_verdicts dedup_verdict[],
    out states smallint[], out reasons text[], out originals bytea[], out events dedup_verdict[]
)
language plpgsql volatile
as $$
declare
    c_first   constant smallint := 1;
    c_resend  constant smallint := 2;
    c_changed constant smallint := 3;
    c_version constant smallint := 7;

    latest    integer[];       -- per head: the chunk's last line that is a version
    listed    bytea[] := '{}'; -- the bytes and the versions of the changed copies

    v         dedup_verdict;
    this      dedup_line;
    v_hash    bytea;
    stored    dedup_row;
    previous  record;          -- the version that the consumer had at the file's time
    imported  boolean;         -- the file is stored with its row, as when an import has made that
begin
    states := array_fill(c_first, array[p_records]);
    reasons := array_fill(''::text, array[p_records]);
    originals := array_fill(''::bytea, array[p_records]);
    events := '{}';

    foreach v in array p_verdicts loop
        this := p_lines[v.line];
        v_hash := coalesce(this.canonical, this.payload);
        stored := p_stored[v.hit];
        imported := v.hit = 0 or stored.gate = dedup_gate_import() and stored."offset" is not null;

        -- 1. The bytes of the first copy are a resend.
        states[v.line] := c_resend;
        continue when v.status = 'SEEN' and this.payload = coalesce(stored.payload, p_lines[v.head].payload);

        -- The consumer has rejected this version, and must still get its next copy.
        continue when v.status = 'DRIFT' and exists (
            select from dedup_rejections(this.scope, stored.key, v.row_first) x where x.version = v_hash);

        -- 2. Find the version before this file: in the chunk, or else in the ledger.
        if v.hit = 0 or latest[v.head] is not null or (v.status = 'SEEN' and cardinality(listed) = 0) then
            select p_lines[coalesce(latest[v.head], v.head)].payload, null::bytea as version, null::text as kind
            into previous;
        else
            select a.payload, a.version, a.kind into previous
            from dedup_versions(this.scope, stored.key, v.row_first) a
            where not a.rejected
              and (a.how = 'original' or stored.client = 'release' and a.payload = stored.payload
                   or (a.at, a."offset") <= (greatest(this.record_time, v.row_first), this."offset"))
            order by a.how = 'original', a.at desc, a."offset" desc
            limit 1;
        end if;

        -- 3. Correct the verdict's reason for the file's time.
        if (v.status = 'DRIFT' and previous.payload = this.payload)
           or (v.reason in ('correction', 'drift.reverted') and previous.version = v_hash)
        then -- the consumer had this very version
            v.reason := 'drift.repeated';
        elsif v.reason = 'correction' and this.on_drift not in ('pass', 'declared')
              and this.kind = 'shipment' and previous.kind <> 'cancellation'
        then -- it did not follow the cancellation; see dedup_follows
            v.reason := 'hash.' || this.mode;
        elsif v.reason = 'hash.' || this.mode and this.record_time < v.row_first and latest[v.head] is null
              and this.kind in ('original', 'shipment', 'blanket', 'release')
              and not exists (select from dedup_versions(this.scope, stored.key, v.row_first) a
                              where not a.rejected
                                and coalesce(a.kind, 'original') in ('original', 'shipment', this.kind))
        then -- it came before the replacement or cancellation that made the row
            v.reason := 'correction';
        end if;

        -- A tenant has gone back to its old route, which processed this version after all of the filter's.
        if v.reason = 'correction' and not imported then
            imported := not exists (
                select from dedup_versions(this.scope, stored.key, v.row_first) a where a.at > this.record_time);
        end if;

        -- 4. Choose the state. A further copy of a payload that is listed as changed is listed too.
        states[v.line] := case
            when v.reason = 'correction' and imported then c_version
            when int4send(v.head) || this.payload = any(listed) then c_changed
            when v.status = 'SEEN' then c_resend
            when v.reason = 'drift.repeated' and dedup_version(v.head, this) <> all(listed) then c_resend
            else c_changed end;

        if states[v.line] = c_changed then
            listed := listed || array[int4send(v.head) || this.payload, dedup_version(v.head, this)];
            reasons[v.line] := coalesce(v.reason, '');
            originals[v.line] := previous.payload;
        elsif imported then
            events := events || v;
        end if;

        if states[v.line] = c_version then
            latest[v.head] := v.line;
        end if;
    end loop;
end
$$;
