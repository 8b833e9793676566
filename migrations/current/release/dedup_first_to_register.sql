-- Returns the index of a page's first request for which dedup_register_release may have something to do, or null.
create or replace function dedup_first_to_register(p_page dedup_request[]) returns integer
language plpgsql volatile
as $$
declare
    c_now constant timestamptz := clock_timestamp();
begin
    return (
        select min(r.nth) from unnest(p_page) r
        where case
            when not dedup_is_cleared(r) then false
            when r.equal_file then true
            when (select k.other or k.made is not null or k.given_back from dedup_free_keys(r, c_now) k) then true
            when dedup_release_invoice_name(r) is null then false
            else not exists (select from dedup_rows_since(r.scope, dedup_release_invoice_name(r), r.since) d
                             where d.closed_at is null and d.expires_at > c_now)
        end);
end
$$;
