-- Does a clerk already have this payload?
--
-- It is true if an equal payload has a review item, stored or from an earlier line. For a change back, only an item
-- since the last delivery counts, because releasing an older one is refused.
--
-- p_replaced_at is from dedup_comes_back. The planner inlines this function.
create or replace function dedup_in_review(
    p_line dedup_line, p_facts dedup_facts, p_pending dedup_pending, p_replaced_at timestamptz
) returns boolean
language sql immutable
as $$
    select case
        -- An observed channel delivers the version, whatever another one has sent to review.
        when p_line.observed and p_line.observed_flows is not null then false

        when p_replaced_at is null then
            p_facts.item_at is not null or public.dedup_among(p_facts, p_pending.in_review)

        when p_facts.item_at > p_replaced_at then true
        when p_facts.open_item_at = p_replaced_at then true -- the events of one chunk have one time
        else public.dedup_among(p_facts, p_pending.changes_back)
    end
$$;
