-- Queues an item in dedup_unsaved when it opens, and takes it off when it closes. It is due once its record is a
-- minute old, so an item that closes at once is never saved.
create or replace function dedup_note_unsaved(p_item dedup_sighting, p_open boolean) returns void
language plpgsql volatile
as $$
begin
    if p_item.origin_topic is null then -- an API request or an import has no record
        return;
    end if;

    if p_open then
        insert into public.dedup_unsaved (seen_at, due_at, topic, partition, "offset")
        values (p_item.seen_at, greatest(now(), least(now(), p_item.record_time) + interval '1 minute'),
                p_item.origin_topic, p_item.origin_partition, p_item.origin_offset)
        on conflict do nothing;
    else
        delete from public.dedup_unsaved u
        where (u.topic, u.partition, u."offset", u.seen_at)
              = (p_item.origin_topic, p_item.origin_partition, p_item.origin_offset, p_item.seen_at);
    end if;
end
$$;
