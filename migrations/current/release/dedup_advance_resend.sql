-- Checks a page of releases or redrives, so that no payload goes to clean twice. It reports the state of each review
-- item, and for a release any delivery that stands in its way. A request calls it before it is queued, and the sender
-- again before it sends.
--
--   p_requests  an array of state.Resend; see dedup_as_request
--   p_step      'look' changes nothing. 'ask' also closes an item whose payload was delivered.
--               'send' also waits for registrations and dismissals, and registers another document's keys.
--
-- Returns state.Held for one or more requests from the start of the page. The caller asks again for the others, and
-- for a request whose answer names a delivery to compare.
--
-- A statement opens each month of its tables before it reads a row, so each step reads for the whole page. The answers
-- must still be those of one request after the other. So a request that changes the ledger is answered alone.
create or replace function dedup_advance_resend(p_requests jsonb, p_step text) returns jsonb
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    page    dedup_request[] := '{}';
    r       dedup_request;
    v_json  jsonb;
    v_write integer; -- the first request that changes the ledger
begin
    for v_json in select jsonb_array_elements(p_requests) loop
        r := dedup_as_request(v_json);
        r.nth := cardinality(page) + 1;
        page := page || r;
    end loop;
    if p_step = 'send' then
        page := dedup_lock_requests(page);
    end if;

    -- 1. The review item. That is all that a redrive needs.
    page := dedup_find_items(page);
    if p_step = 'ask' then
        v_write := (select min(x.nth) from unnest(page) x where x.item_state = 'open' and x.stored_state = 'sent');
        page := dedup_page_before(page, v_write);
        if v_write = 1 then
            perform dedup_close_mirrored(page[1]);
        end if;
    end if;

    -- 2. The message that the copy belongs to.
    page := dedup_find_windows(page);
    foreach r in array page loop
        if r.is_release and r.repeats is null then
            page[r.nth] := dedup_find_message(r, p_step);
        end if;
    end loop;

    -- 3. Has an equal payload gone to clean? If not, would the copy undo a later version?
    page := dedup_find_equal(page);
    page := dedup_find_later(page);

    -- 4. The changes.
    if p_step <> 'look' then
        v_write := least(
            (select min(x.nth) from unnest(page) x where x.closes_as is not null),
            case when p_step = 'send' then dedup_first_to_register(page) end);
        page := dedup_page_before(page, v_write);
        r := page[1];
        if r.closes_as is not null then
            perform dedup_close_equal(array[r.place], array[r.seen_at], array[r.closes_as]);
        elsif v_write = 1 then
            r.own_row_at := dedup_register_release(r);
            page[1] := r;
        end if;
    end if;

    return (select jsonb_agg(dedup_answer_request(x, p_step) order by x.nth) from unnest(page) x);
end
$$;
