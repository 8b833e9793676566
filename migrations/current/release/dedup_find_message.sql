-- Decides which message a released copy belongs to, and sets its caution. Usually it is that of the row which has
-- held the copy, and then this runs no statement.
create or replace function dedup_find_message(r dedup_request, p_step text) returns dedup_request
language plpgsql volatile
as $$
declare
    -- The copy is a document that came after its row had ended.
    c_late constant boolean := r.reason = 'drift.after_window' and not r.equal_file and dedup_numbered(r.key);
begin
    -- A copy that is held with its neighbor is another document, so only its own key counts from here on.
    if (dedup_neighbor_reason(r.reason) or c_late) and r.document_scope is not null then
        select coalesce(min(d.alias_of), r.keys[1]), max(d.first_seen_at) into r.row_key, r.own_row_at
        from dedup_rows_since(r.document_scope, r.keys[1], r.since) d
        where d.closed_at is null and d.expires_at > clock_timestamp();

        r.neighbor := true;
        r.shared := r.matched;
        r.matched := null;
        r.scope := r.document_scope;
        r.first_seen_at := coalesce(r.own_row_at, case when c_late then r.seen_at else r.first_seen_at end);
        r := (dedup_find_windows(array[r]))[1];
    end if;
    if r.reason = 'drift.rejected' then
        r.caution := dedup_caution(r);
    end if;

    -- An equal file is a message of its own, unless an import has given the file's row a number since. Then the
    -- copy is a resend of that document. A PDF that has matched an alias was only enclosed with one.
    if r.equal_file and r.key like 'file:%' and dedup_numbered(r.row_key) and r.event_matched is null then
        r.equal_file := r.again or dedup_nothing_stands(r.scope, r.row_key, r.first_seen_at) is not null;
    end if;
    if r.equal_file and p_step = 'look' then
        r.caution := dedup_copy_caution(r);
    end if;
    if r.equal_file and r.document_kind = 'file.copy' then -- older releases give it no key
        r.row_key := r.keys[1];
    end if;
    return r;
end
$$;
