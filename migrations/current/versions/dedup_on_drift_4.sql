-- Applies on_drift: gathers the facts about each DRIFT in poll order, and gives it the reason that
-- dedup_drift_reason_1 decides on. The steps named dedup_document_… serve a document under its own key, as
-- the preset makes it, and those named dedup_alias_… any other message.
--
--   p_reverts   look for changes back, which can also turn a SEEN into a DRIFT:
--
--     order 1 says 20 under the control number 7, then 10 under 8, then 20 under 9
--     the third matches only by its alias, and without it the consumer would keep 10
create or replace function dedup_on_drift_4(
    p_gate smallint, p_lines dedup_line_2[], p_stored dedup_row_1[], p_verdicts dedup_verdict_1[],
    p_reverts boolean
) returns dedup_verdict_1[]
language plpgsql volatile
as $$
declare
    -- What the chunk's earlier lines did is not stored yet. A version is a row's head and a hash.
    chunk_delivered bytea[] := '{}';
    chunk_enforced  bytea[] := '{}'; -- those of them that were not observed, while a channel is
    chunk_in_review bytea[] := '{}';
    chunk_last      integer[];   -- per head: the last line that delivers a version of its document
    chunk_kinds     text[];      -- per head: the kinds of all such lines, separated by spaces
    rejected_rows   integer[];   -- those of p_stored that have a rejection
    other_document  boolean[];   -- per line; null until it is needed
    aliases         text[];      -- likewise
    known_copies    jsonb[];     -- per head, likewise
    visit           integer[];   -- the verdicts that may change

    verdict         dedup_verdict_1;
    this            dedup_line_2;
    message_key     text;
    own_kind        text;        -- null unless the line is a document under its own key
    setting         text;        -- from p_on_drift
    versions        bytea[];     -- by the raw hash, then by the canonical one
    items           bytea[];     -- their names in chunk_in_review
    copies          record;      -- from dedup_drift_facts_1
    delivered       boolean;
    observed_again  boolean;     -- the line is the redelivery of an observed first copy
    wanted          text;        -- with rejected_at, from dedup_wanted_1
    rejected_at     timestamptz;
    only_observed   boolean;     -- see dedup_only_observed_1
    replaced_at     timestamptz; -- the delivery that this line takes back, or null
    likely_resend   boolean;     -- such a line has no new control number; an XML invoice has none at all
    envelope        text;
    expected        boolean;     -- see dedup_document_differs_1
    old_hash        boolean;     -- the row may have been hashed otherwise
    on_drift        text;
    decision        text;
begin
    if exists (select from dedup_decision d where d.kind = 'reject') then
        rejected_rows := array(select r.ordinality from unnest(p_stored) with ordinality r
                               where exists (select from dedup_rejections_1(p_lines[r.nth].scope, r.key, r.first_seen_at)));
    end if;
    visit := array(
        with versioned_rows as (select r.ordinality from unnest(p_stored) with ordinality r where r.drift_count > 0),
             versioned_in_chunk as (select d.head from unnest(p_verdicts) d where d.status = 'DRIFT')
        select v.ordinality from unnest(p_verdicts) with ordinality v
        where v.status = 'DRIFT' or v.status = 'SEEN' and case
            when v.hit = any(rejected_rows) then true
            when not (p_reverts and (v.hit in (table versioned_rows) or v.head in (table versioned_in_chunk))) then false
            when p_lines[v.line].kind is null then v.matched is not null
            else p_lines[v.line].payload <> coalesce(p_stored[v.hit].payload, p_lines[v.head].payload) end); -- the row's own bytes are a retry
    if cardinality(visit) = 0 then
        return p_verdicts;
    end if;
    for copies in select * from dedup_drift_facts_1(p_gate, p_lines, p_verdicts, visit) f order by f.nth loop
        verdict := p_verdicts[copies.nth];
        this := p_lines[verdict.line];
        message_key := coalesce(verdict.row_key, this.key);
        own_kind := this.kind;
        setting := this.on_drift;
        versions := array[int4send(verdict.head) || this.payload, int4send(verdict.head) || this.canonical || convert_to(this.mode, 'UTF8')];

        -- An observed first copy that is redelivered must not become the repeat of a later change back.
        observed_again := (copies.observed_first and this.observed) is true;
        wanted := null;
        if verdict.hit = any(rejected_rows) and not observed_again then
            select * into wanted, rejected_at from dedup_wanted_1(this.scope, message_key, verdict.row_first, this.payload, coalesce(this.canonical, this.payload), array(
                select substr(coalesce(chunk_delivered[n + 1], chunk_delivered[n]), 5, 32) from generate_series(1, cardinality(chunk_delivered), 2) n
                where substr(chunk_delivered[n], 1, 4) = int4send(verdict.head)));
        end if;

        -- Has the payload gone to clean?
        delivered := verdict.status = 'SEEN' or copies.version_again and versions && chunk_delivered or wanted is not null or copies.delivered and not observed_again;
        wanted := case when verdict.fresh then nullif(wanted, 'no') end; -- a redelivery keeps its verdict
        only_observed := false;
        if delivered and verdict.status = 'DRIFT' and this.observed is not true and this.observed_flows is not null then
            only_observed := not versions && chunk_enforced and dedup_only_observed_1(this, message_key, verdict.row_first);
            delivered := not only_observed;
        end if;

        -- Does it come back in a new envelope, after another version?
        replaced_at := null;
        likely_resend := false;
        if p_reverts and delivered and verdict.fresh and wanted is null then
            if own_kind is null and not copies.same_envelope then
                replaced_at := dedup_alias_returns_1(p_lines, verdict, chunk_last[verdict.head]);
            elsif own_kind is not null and not copies.bytes_again then
                replaced_at := case when copies.delivered and chunk_last[verdict.head] is null then copies.replaced_at else dedup_reverts_1(
                    p_lines, verdict.line, message_key, verdict.row_first, coalesce(verdict.matched, this.key), chunk_last[verdict.head]) end;
            end if;
        end if;
        if replaced_at is not null and own_kind is not null then -- known bytes are only a retry
            if known_copies[verdict.head] is null then
                known_copies[verdict.head] := dedup_known_copies_1(this.scope, message_key, verdict.row_first);
            end if;
            replaced_at := case when not known_copies[verdict.head] ? concat(this.payload) then replaced_at end;
            envelope := this.envelope;
            likely_resend := copies.envelope_again or this.key not like 'document:%'
                or known_copies[verdict.head] ? concat(coalesce(this.canonical, this.payload), ' ', envelope)
                or verdict.hit = 0 and verdict.status = 'SEEN' and envelope is not distinct from p_lines[verdict.head].envelope;
        end if;
        continue when verdict.status = 'SEEN' and replaced_at is null and not copies.own and wanted is null;

        -- How does it differ?
        if other_document is null then
            other_document := dedup_other_documents_1(p_lines, p_verdicts);
            aliases := dedup_aliases_1(p_lines);
        end if;
        expected := false;
        if own_kind is null then
            verdict.reason := dedup_alias_differs_1(this, verdict, other_document[verdict.line], aliases[verdict.line]);
        elsif other_document[verdict.line] then
            verdict.reason := case when verdict.matched like 'body:%' then 'drift.same_body' else 'drift.other_document' end;
        elsif not delivered then
            select * into verdict.reason, expected from dedup_document_differs_1(
                this, verdict, p_stored[verdict.hit].place, p_lines[verdict.head], chunk_kinds[verdict.head],
                p_undecided => not copies.own and copies.item_at is null and not (copies.version_again and versions && chunk_in_review));
        end if;

        -- What does the flow want? A hash that may differ from a delivered one only by how it was computed needs a person.
        old_hash := false;
        if setting = 'pass' and this.hash_revised then
            old_hash := (verdict.row_first > (select m.hashes_revised_at from dedup_meta m)) is not true;
        end if;
        on_drift := case
            when other_document[verdict.line] then 'review'
            when only_observed and this.scope not like '%:\_observed' then 'review' -- that channel may have been enforced then
            when setting = 'drop' and not expected then 'drop'
            when verdict.reason = 'drift.other_syntax' or not delivered and this.mode <> any(copies.release_modes) then 'review'
            when expected then 'declared'
            when setting = 'report' or setting = 'pass' and (likely_resend or old_hash) then 'review'
            else setting end;

        -- Releasing an item from before the last delivery is refused, so that one does not stand in for a change back.
        items := case when replaced_at is null then versions
                      else array(select v || int4send(coalesce(chunk_last[verdict.head], 0)) from unnest(versions) v) end;
        decision := dedup_drift_reason_1(
            p_difference => verdict.reason, p_on_drift => on_drift, p_decided_as => copies.decided_as,
            p_delivered => delivered, p_changes_back => replaced_at is not null,
            p_in_review => (copies.item_at > coalesce(replaced_at, '-infinity') or copies.version_again and items && chunk_in_review
                            or copies.open_item_at = replaced_at) -- the events of one chunk have one time
                           -- An observed channel delivers the version, whatever another one has sent to review.
                           and (this.observed is not true or this.observed_flows is null),
            p_bytes_in_review => copies.bytes_in_review or copies.bytes_again and versions[1] = any(chunk_in_review),
            p_has_record => p_gate = dedup_gate_kafka_1() or p_reverts);
        if wanted is not null then
            decision := dedup_after_rejection_1(
                p_gate, this, message_key, verdict.row_first, rejected_at, p_in_review => items && chunk_in_review,
                p_passes => wanted = 'pass' and p_reverts);
        elsif decision = 'correction' and verdict.fresh and not delivered and (own_kind in ('original', 'blanket', 'release')) is not true
              and (on_drift = 'declared' or own_kind in ('change', 'cancellation', 'other'))
              and dedup_overtaken_1(p_lines, verdict, p_stored[verdict.hit].place, chunk_last[verdict.head]) then
            decision := 'drift.late';
        end if;

        p_verdicts[copies.nth].status := 'DRIFT';
        p_verdicts[copies.nth].reason := decision;
        if decision = 'correction' or this.observed and decision is distinct from 'drift.repeated' then
            chunk_delivered := array_append(chunk_delivered, versions[1]); -- in place, unlike ||
            chunk_delivered := array_append(chunk_delivered, versions[2]);
            if this.observed is not true and this.observed_flows is not null then
                chunk_enforced := chunk_enforced || versions;
            end if;
            if decision = 'correction' or not other_document[verdict.line] then
                chunk_last[verdict.head] := verdict.line;
                chunk_kinds[verdict.head] := nullif(concat_ws(' ', chunk_kinds[verdict.head], own_kind), '');
            end if;
        elsif dedup_reviewed_1(decision) then
            chunk_in_review := array_append(chunk_in_review, items[1]);
            chunk_in_review := array_append(chunk_in_review, items[2]);
        end if;
    end loop;
    return p_verdicts;
end
$$;
