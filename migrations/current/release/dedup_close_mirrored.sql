-- Closes the open item of a record that was sent under another topic ID. A mirror can have a record at its old
-- address. Both have one ID, and dedup_close_sent closes only one item.
create or replace function dedup_close_mirrored(r dedup_request) returns void
language plpgsql volatile
as $$
begin
    update dedup_sighting s
    set state = case when r.is_release then 'released' else 'redriven' end, action = q.action
    from dedup_resend q, dedup_as_request(q.doc) sent
    where s.ctid = r.place and s.seen_at = r.seen_at and s.state = 'open'
      and q.id = r.id and q.state = 'sent' and sent.is_release = r.is_release and sent.topic_id <> r.topic_id;
end
$$;
