-- Applies on_drift: decides what becomes of each changed payload, and returns the verdicts with their reason codes.
-- It takes one ledger row at a time, and that row's records in poll order. It writes nothing.
--
--   p_reverts  look for changes back, which can also turn a SEEN into a DRIFT; see dedup_comes_back
create or replace function dedup_on_drift(
    p_gate smallint, p_lines dedup_line[], p_stored dedup_row[], p_verdicts dedup_verdict[], p_reverts boolean
) returns dedup_verdict[]
language plpgsql volatile
as $$
declare
    rejected_rows constant integer[] := dedup_rejected_rows(p_lines, p_stored);
    undecided     constant integer[] := dedup_undecided(p_lines, p_stored, p_verdicts, rejected_rows, p_reverts);
    -- The lines of declared changes that differ from an earlier version only in attachments or mail text.
    rewrapped     integer[];

    -- The current row.
    pending       dedup_pending;
    known_copies  jsonb; -- null until it is needed
    standing      bytea[]; -- the hash of the version that the consumer has now; see dedup_standing_hashes
    standing_for  boolean[]; -- {fresh, observed} of the record for which standing was read; it depends on both

    -- The current record.
    facts         dedup_facts;
    verdict       dedup_verdict;
    this          dedup_line;

    -- The answers about it.
    gone          dedup_gone;
    replaced_at   timestamptz;
    resend        text;
    difference    dedup_difference;
    on_drift      text;
    decision      text;
begin
    if cardinality(undecided) = 0 then
        return p_verdicts;
    end if;

    rewrapped := dedup_rewrapped(p_lines, p_stored, p_verdicts);

    for facts in select * from dedup_drift_facts(p_gate, p_lines, p_verdicts, undecided) f order by f.head, f.nth loop
        verdict := p_verdicts[facts.nth];
        this := p_lines[verdict.line];
        if verdict.head is distinct from pending.head then
            pending := null;
            pending.head := verdict.head;
            known_copies := null;
            standing_for := null;
        end if;

        -- Has the payload gone to clean?
        gone := dedup_has_gone(p_lines, this, verdict, facts, pending, verdict.hit = any(rejected_rows));

        -- Does it come back after another version?
        replaced_at := case when p_reverts then dedup_comes_back(p_lines, this, verdict, facts, pending, gone) end;

        -- Or has the partner only sent an old copy again?
        resend := null;
        if replaced_at is not null and this.kind is not null then
            if known_copies is null then
                known_copies := dedup_known_copies(this.scope, dedup_row_key(this, verdict), verdict.row_first);
            end if;
            resend := dedup_is_resend(p_lines, this, verdict, facts, known_copies);
            replaced_at := case when resend <> 'certain' then replaced_at end;
        end if;

        -- The consumer may lack a first version that was only observed, so it counts as a change back.
        if p_reverts and replaced_at is null and verdict.fresh and this.observed_flows is not null
           and dedup_first_only_observed(this, verdict, p_stored[verdict.hit]) then
            replaced_at := verdict.row_first;
        end if;

        -- Or has it gone to clean in a package that held more?
        if (not gone.delivered or replaced_at is not null) and this.kind is not null and this.mode like 'body/4%'
           and facts.decided_as is null and not facts.other_document then
            if standing_for is distinct from array[verdict.fresh, this.observed] then
                standing_for := array[verdict.fresh, this.observed];
                standing := dedup_standing_hashes(
                    this, verdict, p_stored[verdict.hit], p_lines[verdict.head], verdict.hit = any(rejected_rows));
            end if;
            if dedup_adds_nothing(this, standing, p_lines[pending.last_line]) then
                gone.delivered := true;
                replaced_at := null;
            end if;
        end if;

        -- A SEEN stays SEEN, unless it is a change back (replaced_at), a redelivered record that was stored as a DRIFT
        -- (facts.own), or the resend of a version that the consumer has rejected and still wants (gone.wanted).
        continue when verdict.status = 'SEEN' and replaced_at is null and not facts.own and gone.wanted is null;

        -- How does it differ?
        difference := dedup_differs(p_lines, p_stored, this, verdict, facts, pending, gone);

        -- What does the flow want? A rewrapped change needs a review, or the consumer would apply it twice.
        if this.line = any(rewrapped) then
            this.on_drift := 'review';
        end if;
        on_drift := dedup_flow_wants(this, verdict, facts, gone, difference, resend);

        -- So what becomes of it?
        decision := dedup_decide_drift(
            p_gate, p_reverts, this, verdict, facts, pending, gone, replaced_at, difference, on_drift);

        -- Would it replace a newer version?
        if decision = 'correction' and dedup_is_late(p_lines, p_stored, this, verdict, pending, gone, on_drift) then
            decision := 'drift.late';
        end if;

        -- Would holding it leave the consumer without any version?
        if verdict.hit = any(rejected_rows) and not gone.delivered and decision is distinct from 'correction'
           and dedup_ask_again(p_gate, this, verdict, facts, pending, decision) then
            decision := 'drift.rejected';
        end if;

        p_verdicts[facts.nth].status := 'DRIFT';
        p_verdicts[facts.nth].reason := decision;
        if decision is distinct from 'drift.repeated' then
            pending := dedup_note_decision(pending, this, facts, decision, replaced_at is not null);
        end if;
    end loop;

    return p_verdicts;
end
$$;
