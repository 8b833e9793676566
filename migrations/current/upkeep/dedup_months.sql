-- Creates the partitions of the current UTC month and of p_ahead more (0 to 24).
-- Returns the number of whole days from now that partitions cover without a gap.
-- Runs with the owner's privileges.
create or replace function dedup_months(p_ahead integer) returns integer
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_now   timestamptz := clock_timestamp();
    v_month timestamp := date_trunc('month', v_now at time zone 'UTC');
    v_there boolean;
begin
    for i in 0 .. least(greatest(p_ahead, 0), 24) loop
        select count(*) = 3 into v_there from pg_class
        where relnamespace = 'public'::regnamespace
          and relname in ('dedup_ledger' || to_char(v_month + make_interval(months => i), '_YYYY_MM'),
                          'dedup_sighting' || to_char(v_month + make_interval(months => i), '_YYYY_MM'),
                          'dedup_pack' || to_char(v_month + make_interval(months => i), '_YYYY_MM'));
        if not v_there then
            perform public.dedup_month((v_month + make_interval(months => i)) at time zone 'UTC');
        end if;
    end loop;
    loop
        select count(*) = 3 into v_there from pg_class
        where relnamespace = 'public'::regnamespace
          and relname in ('dedup_ledger' || to_char(v_month, '_YYYY_MM'),
                          'dedup_sighting' || to_char(v_month, '_YYYY_MM'),
                          'dedup_pack' || to_char(v_month, '_YYYY_MM'));
        exit when not v_there;
        v_month := v_month + interval '1 month';
    end loop;
    return floor(extract(epoch from (v_month at time zone 'UTC') - v_now) / 86400);
end
$$;
