-- Rights, for the roles that exist, and the months ahead. It changes only what is missing, because
-- every GRANT reaches the DDL audit log and makes running programs plan their statements again.
-- plan: locks dedup_ledger, dedup_sighting, dedup_pack SHARE UPDATE EXCLUSIVE
-- plan: scans dedup_meta
do $$
declare
    v_command text;
begin
    for v_command in
        with on_tables (role, privileges, objects) as (values
            ('dedup_app', 'select', 'dedup_migration dedup_ledger_v dedup_event dedup_packed dedup_archive dedup_archive_file dedup_archive_owner dedup_purged dedup_waiting dedup_meta'),
            ('dedup_app', 'select insert', 'dedup_action dedup_gap dedup_handled dedup_tenant_name'),
            ('dedup_app', 'select insert delete', 'dedup_day_change'),
            ('dedup_app', 'select insert update delete', 'dedup_signed_out'),
            ('dedup_app', 'select insert update', 'dedup_ledger dedup_hour dedup_scope dedup_destination dedup_position dedup_sum_partner dedup_sum_key
                dedup_resend dedup_replay dedup_journal dedup_lease dedup_decision dedup_outdated_cache dedup_caught_up dedup_saved_topic dedup_id_check'),
            ('dedup_app', 'select insert update delete', 'dedup_sighting dedup_pack dedup_flush dedup_day dedup_sum_day dedup_unsaved dedup_saved'),
            ('dedup_app', 'select insert update', 'dedup_scope_owner dedup_route'),
            ('dedup_read', 'select', 'dedup_scope_owner dedup_route'),
            ('dedup_app', 'select update', 'dedup_watch dedup_comparison dedup_secret'),
            ('dedup_app', 'select delete', 'dedup_sum_change'),
            ('dedup_app', 'update', 'dedup_gap.acknowledged_at dedup_gap.action dedup_meta.fingerprint dedup_meta.rules dedup_meta.rules_at
                dedup_meta.witness_kafka dedup_meta.witness_api dedup_meta.witness_last_at dedup_meta.witness_last'),
            ('dedup_read', 'select', 'dedup_resend dedup_replay dedup_journal dedup_lease dedup_day dedup_day_change dedup_handled dedup_merged dedup_decision
                dedup_sum_day dedup_sum_partner dedup_sum_key dedup_sum_change dedup_outdated_cache dedup_bloom dedup_waiting dedup_purged dedup_caught_up
                dedup_archive dedup_archive_file dedup_archive_change dedup_archive_owner dedup_tenant dedup_tenant_name dedup_home
                dedup_migration dedup_ledger dedup_ledger_v dedup_sighting dedup_pack dedup_packed dedup_event dedup_hour dedup_scope dedup_destination
                dedup_position dedup_gap dedup_action dedup_watch dedup_flush dedup_meta dedup_comparison dedup_signed_out
                dedup_unsaved dedup_saved dedup_saved_topic dedup_id_check')
        ), functions as (
            select p.oid::regprocedure as name, p.proacl, p.provolatile <> 'v' and not p.prosecdef as only_reads,
                   p.proname <> all(m.app_functions) as owner_only
            from pg_proc p, dedup_meta m
            where p.pronamespace = 'public'::regnamespace and p.proname = any(m.functions)
              and pg_has_role(current_user, p.proowner, 'usage')
        ), wanted (role, privilege, target, acl) as (
            select t.role, p, concat('(' || nullif(split_part(o, '.', 2), '') || ') ', 'on ', c.relname), case when o = c.relname then c.relacl else a.attacl end
            from on_tables t cross join regexp_split_to_table(t.privileges, ' ') p cross join regexp_split_to_table(t.objects, '\s+') o
            join pg_class c on c.oid = split_part(o, '.', 1)::regclass
            left join pg_attribute a on a.attrelid = c.oid and a.attname = split_part(o, '.', 2)
            union all
            select 'dedup_app', 'execute', 'on function ' || f.name, f.proacl from functions f where not f.owner_only
            union all
            -- Searches may connect as dedup_read, and call these.
            select 'dedup_read', 'execute', 'on function ' || f.name, f.proacl from functions f where f.only_reads and not f.owner_only
            union all
            -- Without the grant option, PostgreSQL would only warn, on every run.
            select r, 'usage', 'on schema public', n.nspacl from unnest(array['dedup_app', 'dedup_read']) r, pg_namespace n
            where n.nspname = 'public' and has_schema_privilege(n.oid, 'usage with grant option')
        )
        select format('revoke all on function %s from public', f.name) from functions f where has_function_privilege('public', f.name, 'execute')
        union all
        -- Default privileges, or a grant on all tables, would show the secret to readers.
        select 'revoke all on dedup_secret from public, dedup_read' where has_table_privilege(to_regrole('dedup_read'), 'dedup_secret', 'select')
        union all
        (select format('grant %s %s to %I', string_agg(w.privilege, ', '), w.target, w.role) from wanted w
         where to_regrole(w.role) is not null
           and not exists (select from aclexplode(w.acl) a where a.grantee = to_regrole(w.role) and a.privilege_type = upper(w.privilege collate "C"))
         group by w.role, w.target order by w.role, w.target)
    loop
        execute v_command;
    end loop;
    perform dedup_months(3);

    -- A month that is older than dedup_pack lacks that partition.
    perform dedup_month(to_date(right(c.relname, 7), 'YYYY_MM')::timestamp at time zone 'UTC')
    from pg_class c
    where c.relnamespace = 'public'::regnamespace and c.relkind = 'r' and c.relname ~ '^dedup_ledger_\d{4}_\d\d$'
      and to_regclass('public.dedup_pack' || right(c.relname, 8)) is null;
end
$$;
