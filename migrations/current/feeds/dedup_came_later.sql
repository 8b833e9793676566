-- Says whether a record arrived after the one that a release sends. The time of registration cannot tell: it is
-- the same for a whole chunk, and a recovery changes it. The planner inlines this function.
--
--   p_doc  state.Resend
--   p_raw  the record's address, by topic ID or name
create or replace function dedup_came_later(p_doc jsonb, p_raw text, p_time timestamptz) returns boolean
language sql stable
as $$
    select case
        when split_part(p_raw, '/', 1) in (p_doc->>'rawTopicId', p_doc#>>'{raw,topic}')
             and split_part(p_raw, '/', 2) = p_doc#>>'{raw,partition}'
        then split_part(p_raw, '/', 3)::bigint > (p_doc#>>'{raw,offset}')::bigint
        else (p_time, p_raw) > (
            (p_doc#>>'{document,recordTime}')::timestamptz,
            concat_ws('/', p_doc->>'rawTopicId', p_doc#>>'{raw,partition}', p_doc#>>'{raw,offset}'))
    end
$$;
