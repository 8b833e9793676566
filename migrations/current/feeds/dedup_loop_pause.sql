-- Returns the longest pause between two copies of a loop, like review.LoopPause.
create or replace function dedup_loop_pause() returns interval
language sql immutable
as $$
    select interval '6 hours'
$$;
