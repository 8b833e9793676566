-- Returns what has arrived of a document so far, as a set in which dedup_is_resend can look up each line of a chunk.
-- The set is the keys of a JSON object. Each arrival adds two: "RAW-HASH" and "VERSION-HASH ENVELOPE".
--
--   p_scope, p_key, p_first  the document's row: ledger scope, primary key, first_seen_at
create or replace function dedup_known_copies(p_scope text, p_key text, p_first timestamptz) returns jsonb
language plpgsql volatile
as $$
begin
    return (select coalesce(jsonb_object_agg(k, true), '{}')
            from dedup_arrivals(p_scope, p_key, p_first) a,
                 unnest(array[concat(a.payload), concat(a.version, ' ', a.envelope)]) k);
end
$$;
