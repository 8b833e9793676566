-- A step of dedup_import_documents_1: turns verdicts into what the import does. It writes nothing.
--
--   states     per record: 1 a first copy, 7 a new version, 2 a resend, 3 a changed copy, which is only listed
--   reasons    of a changed copy. It is correction for a version of a row that no import of documents has made.
--   originals  of a changed copy: the payload hash of the version that the consumer had at its time
--   events     the versions and resends of imported rows
--
-- The verdicts take a file for its document's latest arrival. When an import is repeated, or
-- reads another channel's folder, later versions are already stored, and must not count.
create or replace function dedup_import_outcomes_1(
    p_lines dedup_line_1[], p_times timestamptz[], p_on_drift text[], p_stored dedup_row_1[], p_verdicts dedup_verdict_1[],
    out states smallint[], out reasons text[], out originals bytea[], out events dedup_verdict_1[]
)
language plpgsql volatile
as $$
declare
    v        dedup_verdict_1;
    this     dedup_line_1;
    stored   dedup_row_1;
    previous record;
    latest   integer[];       -- per head: the chunk's last line that is a version
    listed   bytea[] := '{}'; -- the bytes and the versions of the changed copies
    imported boolean;
begin
    states := array_fill(1, array[cardinality(p_times)]);
    reasons := array_fill(''::text, array[cardinality(p_times)]);
    originals := array_fill(''::bytea, array[cardinality(p_times)]);
    events := '{}';
    foreach v in array p_verdicts loop
        states[v.line] := 2;
        this := p_lines[v.line];
        stored := p_stored[v.hit];
        continue when v.status = 'SEEN' and this.payload = coalesce(stored.payload, p_lines[v.head].payload);
        -- The consumer has rejected this version, and must still get its next copy.
        continue when v.status = 'DRIFT' and exists (
            select from dedup_rejections_1(this.scope, stored.key, v.row_first) x where x.version = coalesce(this.canonical, this.payload));
        imported := v.hit = 0 or stored.gate = dedup_gate_import_1() and stored."offset" is not null;

        if v.hit = 0 or latest[v.head] is not null then
            select p_lines[coalesce(latest[v.head], v.head)].payload, null::bytea as version, null::text as kind into previous;
        else
            select a.payload, a.version, a.kind into previous from dedup_arrivals_1(this.scope, stored.key, v.row_first) a
            where (a.delivered_at, a."offset") <= (greatest(p_times[v.line], v.row_first), this."offset")
            order by a.delivered_at desc, a."offset" desc limit 1;
        end if;
        if previous.payload = this.payload and v.status = 'DRIFT' or v.reason in ('correction', 'drift.reverted') and previous.version = coalesce(this.canonical, this.payload) then
            v.reason := 'drift.repeated';
        elsif v.reason = 'correction' and p_on_drift[v.line] not in ('pass', 'declared')
              and dedup_document_1(this.reason, 'kind') = 'shipment' and previous.kind <> 'cancellation' then -- see dedup_follows_1
            v.reason := 'hash.' || this.mode;
        elsif v.reason = 'hash.' || this.mode and p_times[v.line] < v.row_first and latest[v.head] is null
              and dedup_document_1(this.reason, 'kind') in ('original', 'shipment', 'blanket', 'release') and not exists (
                  select from dedup_arrivals_1(this.scope, stored.key, v.row_first) a
                  where a.delivered_at is not null and coalesce(a.kind, 'original') in ('original', 'shipment', dedup_document_1(this.reason, 'kind')))
        then -- it came before the replacement or cancellation that made the row
            v.reason := 'correction';
        end if;

        states[v.line] := case
            when v.reason = 'correction' and imported then 7
            when int4send(v.head) || this.payload = any(listed) then 3
            when v.status = 'SEEN' or v.reason = 'drift.repeated' and dedup_version_1(v.head, this) <> all(listed) then 2
            else 3 end;
        if states[v.line] = 3 then
            listed := listed || array[int4send(v.head) || this.payload, dedup_version_1(v.head, this)];
            reasons[v.line] := coalesce(v.reason, '');
            originals[v.line] := previous.payload;
        elsif imported then
            events := events || v;
            latest[v.head] := case when states[v.line] = 7 then v.line else latest[v.head] end;
        end if;
    end loop;
end
$$;
