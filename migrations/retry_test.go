package migrations_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/migrations"
)

// The trigger aborts the first concurrent build as a deadlock does, and refuses any other statement that could wait for ever.
func TestARetryAfterAnIndexBuildHasItsLockTimeout(t *testing.T) {
	t.Parallel()
	db := database(t)
	require.NoError(t, migrations.Up(t.Context(), db("dedup_owner"), migrations.Options{}))
	admin := connect(t, db(""))
	_, err := admin.Exec(t.Context(), `drop index dedup_hour_time; create schema spy; create sequence spy.builds;
		create function spy.check() returns event_trigger language plpgsql security definer as $$ begin
			if current_query() like 'create index concurrently%' and nextval('spy.builds') = 1 then
				raise deadlock_detected;
			elsif current_query() not like '% index concurrently%' and current_setting('lock_timeout') = '0' then
				raise '% without a lock timeout', tg_tag;
			end if;
		end $$;
		create event trigger spy on ddl_command_start execute function spy.check()`)
	require.NoError(t, err)
	require.NoError(t, migrations.Up(t.Context(), db("dedup_owner"), migrations.Options{Retries: 1}))
	require.Equal(t, []string{"2"}, column(t, admin, "select last_value::text from spy.builds"))
}
