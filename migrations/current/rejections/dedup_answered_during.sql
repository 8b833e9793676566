-- Returns the range of time in which an equal copy counts as the resend of a rejected delivery. For a document, that
-- is all time. Equal files without a number are separate messages, and each can replace only one rejected delivery.
-- So a file's range lasts from its rejection until the next rejection of the same contents.
--
--   p_rejection  state.Decision
create or replace function dedup_answered_during(p_rejection jsonb) returns tstzrange
language plpgsql stable
as $$
declare
    v_at constant timestamptz := p_rejection->>'at';
begin
    if p_rejection->>'key' not like 'file:%' then
        return '(,)';
    end if;

    return tstzrange(v_at, (
        select min(r.at)
        from dedup_rejections(
            p_rejection->>'scope', p_rejection->>'key', (p_rejection->>'firstSeenAt')::timestamptz) r
        where r.at > v_at));
end
$$;
