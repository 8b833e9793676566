-- Returns the verdicts, with the status ITEM for each DRIFT Kafka record that has a review item of its own.
-- It reads the stored events, because the trigger dedup_review_once has the last word on that.
create or replace function dedup_mark_items(p_lines dedup_line[], p_verdicts dedup_verdict[])
returns dedup_verdict[]
language plpgsql volatile
as $$
declare
    v_for_review constant integer[] := array(
        select v.ordinality from unnest(p_verdicts) with ordinality v
        where v.status = 'DRIFT' and dedup_reviewed(v.reason));
    n integer;
    l dedup_line;
begin
    foreach n in array v_for_review loop
        l := p_lines[p_verdicts[n].line];

        perform from dedup_sighting s
        where (s.origin_topic, s.origin_partition, s.origin_offset) = (l.topic, l.partition, l."offset")
          and s.state is not null;
        if found then
            p_verdicts[n].status := 'ITEM';
        end if;
    end loop;

    return p_verdicts;
end
$$;
