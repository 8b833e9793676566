-- Decides what becomes of a DRIFT, from the facts that dedup_on_drift has gathered. It reads no
-- table, and the planner inlines it. integration/verdicts/cases has examples.
--
--   correction      goes to clean. Its event is the only record of that, so it is always stored.
--   drift.repeated  is held, because the consumer or a reviewer has its payload
--   drift.dropped   is held without a review
--   drift.reverted  goes back to an earlier version, and opens a review item
--   p_difference    opens a review item, unless dedup_review_once finds one with the same bytes
create or replace function dedup_drift_reason(
    p_difference text,         -- the reason from dedup_differs
    p_on_drift text,           -- review, drop, pass or declared
    p_decided_as text,         -- of a redelivery: the code that binds it, or 'difference' for an item; else null
    p_delivered boolean,       -- an equal payload went to clean
    p_changes_back boolean,    -- but another version followed, and this one has a new envelope
    p_in_review boolean,       -- an equal payload has an item; for a change back, since that version
    p_bytes_in_review boolean, -- the same bytes have an item
    p_has_record boolean       -- an API request with a key has nothing to send
) returns text
language sql immutable
as $$
    select case
        when p_decided_as = 'difference' then p_difference
        when p_decided_as <> 'drift.dropped' or p_decided_as is not null and p_on_drift = 'drop' then p_decided_as

        when p_changes_back then case
            when p_in_review then 'drift.repeated'
            when p_on_drift = 'pass' then 'correction'
            when p_on_drift = 'drop' then 'drift.dropped'
            else 'drift.reverted' end

        when p_delivered then 'drift.repeated'
        when p_on_drift = 'review' and p_bytes_in_review then p_difference
        when p_in_review then 'drift.repeated'

        -- Neither the consumer nor a clerk has this payload.
        when p_on_drift = 'drop' then 'drift.dropped'
        when p_on_drift in ('pass', 'declared') and p_has_record
             and p_difference is distinct from 'hash.not_comparable' then 'correction'
        else p_difference end
$$;
