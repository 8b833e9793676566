package migrations_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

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

type onLine func(string)

func (f onLine) Write(line []byte) (int, error) {
	f(string(line))
	return len(line), nil
}

// Migration 49 replaces functions, and 50 needs a lock on dedup_meta.
func TestMigrationsBeforeAFailureCount(t *testing.T) {
	t.Parallel()
	url := database(t)("dedup_owner")
	require.NoError(t, migrations.UpTo(t.Context(), url, 48))
	holder := connect(t, url)
	_, err := holder.Exec(t.Context(), "begin; select from dedup_meta")
	require.NoError(t, err)
	var log strings.Builder
	logger := slog.New(slog.NewTextHandler(onLine(func(line string) {
		if log.WriteString(line); strings.Contains(line, "retrying") {
			require.NoError(t, holder.Close(t.Context()))
		}
	}), nil))
	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{LockTimeout: 100 * time.Millisecond, Retries: 100, Logger: logger}))
	require.Regexp(t, `(?s)version=49 .*retrying.*version=50 `, log.String())
	require.Regexp(t, `(?s)functions installed.*building an index`, log.String(), "the grants of 49 wait for no index")
}
