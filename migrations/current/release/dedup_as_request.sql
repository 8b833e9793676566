-- Turns a state.Resend into a dedup_request. Only this function names the JSON fields of a request, and
-- TestEveryFieldOfARequestIsRead fails for a wrong name. Earlier releases stored fewer fields.
--
-- A caller that can read payloads adds 'compared' and 'revised' of state.Document.
create or replace function dedup_as_request(p_json jsonb) returns dedup_request
language plpgsql stable strict
as $$
declare
    c_document constant jsonb := p_json->'document';
    r          public.dedup_request;
begin
    r := jsonb_populate_record(r, jsonb_build_object(
        'keys', c_document->'keys', 'elsewhere', c_document->'elsewhere', 'observed', c_document->'observed'));

    r.id := p_json->>'id';
    r.is_release := p_json->>'kind' = 'release';
    r.account := p_json->>'account';
    r.scope := p_json->>'scope';
    r.key := p_json->>'key';
    r.matched := p_json->>'matched';
    r.first_seen_at := p_json->>'firstSeenAt';
    r.expires_at := p_json->>'expiresAt';
    r.row_key := p_json->>'rowKey';
    r.payload := decode(p_json->>'sha256', 'hex');
    r.topic := p_json#>>'{raw,topic}';
    r.topic_id := p_json->>'rawTopicId';
    r.partition := p_json#>>'{raw,partition}';
    r."offset" := p_json#>>'{raw,offset}';
    r.expect_state := p_json->>'expectState';
    r.again := p_json ? 'again';
    r.as_is := p_json ? 'asIs';
    r.equal_file := p_json ? 'equalFile';
    r.repeats := p_json->>'repeats';
    r.registered_at := p_json->>'registeredAt';
    r.sent_at := p_json->>'sentAt';
    r.to_topic_id := p_json->>'toTopicId';
    r.to_partition := p_json#>>'{to,partition}';
    r.to_offset := p_json#>>'{to,offset}';

    r.document_scope := c_document->>'scope';
    r.flow := c_document->>'flow';
    r.seconds := c_document->>'seconds';
    r.mode := c_document->>'mode';
    r.canonical := decode(c_document->>'canonical', 'hex');
    r.document_kind := c_document->>'kind';
    r.envelope := c_document->>'envelope';
    r.document_date := c_document->>'date';
    r.sender := c_document->>'sender';
    r.feed := c_document->>'feed';
    r.source_name := c_document->>'name';
    r.reports_state := c_document->>'state';
    r.record_time := c_document->>'recordTime';
    r.compared := p_json->'compared';
    r.revised := p_json->>'revised';
    return r;
end
$$;
