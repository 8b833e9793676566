package migrations_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/migrations"
)

const logDDL = `
create table ddl (tag text);
create function log_ddl() returns event_trigger language plpgsql security definer as 'begin insert into public.ddl values (tg_tag); end';
create event trigger log_ddl on ddl_command_start execute function log_ddl()`

// Tables, months included, with every privilege.
const privilegesSQL = `
select concat_ws(' ', o.name, a.grantee::regrole, a.privilege_type)
from (select relname::text, relacl from pg_class where relname ~ '^dedup_' and relkind in ('r', 'p', 'v')
      union all select attrelid::regclass || '.' || attname, attacl from pg_attribute where attacl is not null
      union all select proname, proacl from pg_proc where proname ~ '^dedup_'
      union all select nspname, nspacl from pg_namespace where nspname = 'public') o (name, acl)
left join aclexplode(o.acl) a on true order by 1`

func TestUpChangesOnlyWhatIsMissing(t *testing.T) {
	t.Parallel()
	db := database(t)
	admin := connect(t, db(""))
	upAfter := func(sql string) (commands []string) {
		_, err := admin.Exec(t.Context(), sql+"; delete from ddl")
		require.NoError(t, err)
		require.NoError(t, migrations.Up(t.Context(), db("dedup_owner"), migrations.Options{}))
		return column(t, admin, "select tag || ' ' || count(*) from ddl group by tag order by tag")
	}
	require.NotEmpty(t, upAfter(logDDL))
	complete := column(t, admin, privilegesSQL)
	require.Empty(t, upAfter("select dedup_months(4)"), "nothing is pending") // a month may end meanwhile

	require.Equal(t, []string{"GRANT 5", "REVOKE 1"}, upAfter(`
		revoke insert on dedup_ledger from dedup_app; revoke update (rules) on dedup_meta from dedup_app;
		revoke select on dedup_gap from dedup_read; revoke usage on schema public from dedup_read;
		revoke all on function dedup_digest from dedup_app; grant execute on function dedup_month to public`))
	require.Contains(t, upAfter(`do $$ begin
		execute 'drop table dedup_ledger_' || to_char(now() at time zone 'UTC' + interval '2 months', 'YYYY_MM'); end $$`), "CREATE TABLE 1")
	repaired := column(t, admin, privilegesSQL)
	require.Subset(t, repaired, complete)
	require.NotContains(t, repaired, "dedup_month - EXECUTE")
}
