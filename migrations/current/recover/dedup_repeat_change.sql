-- A step of dedup_decisions: repeats a decision that concerns no message. Returns the detail of its audit event, or
-- null for a decision of another kind.
create or replace function dedup_repeat_change(p_doc jsonb) returns jsonb
language plpgsql volatile
as $$
declare
    c_change  constant dedup_change := jsonb_populate_record(null::dedup_change, p_doc);
    c_skipped constant dedup_skipped := jsonb_populate_record(null::dedup_skipped, c_change.skipped);
    c_adopted constant dedup_adopted := jsonb_populate_record(null::dedup_adopted, c_change.adopted);
begin
    case c_change.kind
    when 'skip' then
        -- To move the position here would pass the outputs that are yet to be recovered. The new token makes the
        -- partition's session read it again, with this skip.
        update dedup_position p set claim = gen_random_uuid()
        where p.topic_id = c_skipped."topicId" and p.partition = c_skipped.partition;
        return jsonb_build_object('skipped', c_change.skipped);

    when 'adopt' then
        update dedup_position p set group_name = c_adopted."to", claim = gen_random_uuid()
        where p.topic = c_change.place and p.retired_at is null and c_adopted."from" ? p.group_name;
        return c_change.adopted;

    when 'replay' then -- dedup_receipts cancels one that began after the backup
        update dedup_replay r set state = 'cancelled' where r.id = c_change.cancelled and r.state = 'running';
        return jsonb_build_object('outcome', 'cancelled', 'id', c_change.cancelled);

    when 'secret.renew' then -- the receipt holds no secret, so this makes a new one
        update dedup_secret set secret = default;
        return '{}';

    else
        return null;
    end case;
end
$$;
