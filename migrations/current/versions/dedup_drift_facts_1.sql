-- Returns what the ledger has stored about the payloads of some verdicts. A partner's loop fills a chunk with
-- one version, so equal lines share one reading.
--
--   p_visit, nth     indexes into p_verdicts
--   own … bytes_in_review  see dedup_equal_copies_1
--   delivered        an equal payload went to clean from another record
--   replaced_at      for a document under its own key: dedup_reverts_1, if the chunk delivers nothing before it
--   release_modes    the hash modes of the message's releases; null for a SEEN
--   version_again, bytes_again, envelope_again  an earlier line has the version; its bytes; the version in the same envelope
create or replace function dedup_drift_facts_1(p_gate smallint, p_lines dedup_line_2[], p_verdicts dedup_verdict_1[], p_visit integer[])
returns table (
    nth integer, own boolean, decided_as text, observed_first boolean, same_envelope boolean, item_at timestamptz, open_item_at timestamptz, bytes_in_review boolean,
    delivered boolean, replaced_at timestamptz, release_modes text[], version_again boolean, bytes_again boolean, envelope_again boolean
)
language plpgsql volatile
as $$
declare
    v_order     integer[];
    v_versions  boolean[];
    v_bytes     boolean[];
    v_envelopes boolean[];
    v           dedup_verdict_1;
    l           dedup_line_2;
    v_read_for  dedup_verdict_1; -- the last reading's verdict and line
    v_read      dedup_line_2;
    v_key       text;
    v_exist     boolean;
    v_same      boolean;
begin
    -- Not a loop over the query: its cursor would flatten p_lines, and each subscript would scan them.
    select array_agg(x.n), array_agg(x.version), array_agg(x.bytes), array_agg(x.envelope) into v_order, v_versions, v_bytes, v_envelopes
    from (select y.n, y.n > min(y.n) over (partition by y.head, y.hash) as version, y.n > min(y.n) over (partition by y.head, y.payload) as bytes,
                 y.n > min(y.n) over (partition by y.head, y.hash, y.envelope) as envelope
          from (select n, p_verdicts[n].head, a.key, a.payload, coalesce(a.canonical, a.payload) as hash, a.envelope as envelope
                from unnest(p_visit) n, lateral (select (p_lines[p_verdicts[n].line]).*) a) y
          order by y.head, y.hash, y.key, y.payload, y.n) x;
    for i in 1 .. cardinality(v_order) loop
        nth := v_order[i];
        version_again := v_versions[i] or v_bytes[i];
        bytes_again := v_bytes[i];
        envelope_again := v_envelopes[i];
        v := p_verdicts[nth];
        l := p_lines[v.line];
        v_key := coalesce(v.row_key, l.key);
        v_same := v.fresh and v_read_for.fresh and (v.head, v.status, l.key, coalesce(v.matched, ''), l.mode, coalesce(l.canonical, l.payload))
                  = (v_read_for.head, v_read_for.status, v_read.key, coalesce(v_read_for.matched, ''), v_read.mode, coalesce(v_read.canonical, v_read.payload));
        if v_same and l.payload <> v_read.payload then -- only stored bytes make a difference
            v_same := not exists (select from unnest(array[l.payload, v_read.payload]) p, dedup_equal_drifts_2(l.scope, v_key, v.row_first, p, null, null));
        end if;
        v_read_for := v;
        v_read := l;
        if v_same is not true then
            select c.* into v_exist, own, decided_as, observed_first, same_envelope, item_at, open_item_at, bytes_in_review
            from dedup_equal_copies_1(p_gate, l, v_key, v.row_first) c;
            delivered := v.status = 'SEEN';
            release_modes := null;
            if not delivered then
                release_modes := array(select r.mode from dedup_releases_1(l.scope, v_key, v.row_first) r);
            end if;
            if not delivered and (v_exist or cardinality(release_modes) > 0) then -- without an equal copy, only a release can have sent it
                delivered := exists (select from dedup_delivered_1(l.scope, v_key, v.row_first, l.payload, l.mode, l.canonical) d
                                     where p_gate <> dedup_gate_kafka_1() or d.raw <> concat_ws('/', l.topic, l.partition, l."offset"));
            end if;
            replaced_at := case when delivered and v.fresh and l.kind is not null
                                then dedup_reverts_1(p_lines, v.line, v_key, v.row_first, coalesce(v.matched, l.key), null) end;
        end if;
        return next;
    end loop;
end
$$;
