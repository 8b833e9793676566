//go:build long

package integration

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/compat/released"
	"dedupledger/internal/devservices"
)

// Only postgres.url differs, so the copy would take production's partitions.
func TestCopyWithProductionsSettingsIsRefusedForGood(t *testing.T) {
	t.Parallel()
	o, _ := production(t)
	db := o.copyDatabase(t, "staging")
	early := &bundle{db: o.copyDatabase(t, "early")}
	early.asOwner(t, `delete from dedup_position`) // as in a backup from before the first filter
	onCopy := expiresSoon(oneSession, "DEDUP_POSTGRES_URL="+db.AppURL)
	o.f = o.start(t, 0, oneSession)
	o.launch(t, 0, onCopy...).requireRefused(t, "the original's filters are running")
	require.Equal(t, []string{"NEW"}, o.verdictsOf(t, in0(order("acme:edifact", "2", 5))))
	refused := func(why string, environ ...string) {
		r := o.try(t, append([]string{"DEDUP_POSTGRES_URL=" + db.OwnerURL}, environ...), "copy", "promote", "--reason", "test")
		require.Equal(t, 1, r.code, r.stdout)
		require.Contains(t, r.stderr, why)
	}
	refused("filters are running")
	refused("filters are running", "DEDUP_KAFKA_GROUP=another")
	refused("filters are running", "DEDUP_POSTGRES_URL="+early.db.OwnerURL)

	o.f.term(t)
	o.vacate(t)
	api := o.serve(t)
	refused("connected to the original")
	api.term(t)
	o.launch(t, 0, onCopy...).requireRefused(t, "dedup copy promote")
	o.moveTo(t, db)
	o.runAsOwner(t, "copy", "promote")
	o.f = o.start(t, 0, oneSession)
	require.Equal(t, []string{"SEEN"}, o.verdictsOf(t, in0(order("acme:edifact", "2", 5))))
}

// The restores go to new databases, and take no command.
func TestMistakenErasureIsTakenBack(t *testing.T) {
	t.Parallel()
	o, _ := production(t)
	first, second, third := o.copyDatabase(t, "1"), o.copyDatabase(t, "2"), o.copyDatabase(t, "3")
	restore := func(db *devservices.Database) {
		o.f.term(t)
		o.vacate(t)
		o.moveTo(t, db)
	}
	both := in(0, order("acme:edifact", "1", 5), order("acme:edifact", "later", 5))
	o.f = o.start(t, 0, oneSession)
	o.verdictsOf(t, both[1])
	o.erase(t, "acme")
	require.Contains(t, o.tryAsOwner(t, "tenant", "hold", "nobody").stderr, "nothing is stored")

	restore(first)
	o.runAsOwner(t, "tenant", "hold", "acme")
	o.f = o.start(t, 0, oneSession)
	require.Equal(t, []string{"SEEN", "SEEN"}, o.verdictsOf(t, both...), "the hold keeps the rows, also those that are recovered")
	o.f.awaitLog(t, "a legal hold keeps it")
	require.Contains(t, o.try(t, nil, "doctor").stdout, "erasure of acme")
	require.Contains(t, o.runAsOwner(t, "tenant", "hold", "acme", "--release"), "the filter repeats it")
	o.f.term(t)
	o.f = o.start(t, 0, oneSession)
	require.Zero(t, o.sumOf(t, `select count(*) from dedup_ledger`))
	require.Contains(t, o.tryAsOwner(t, "tenant", "reinstate", "acme").stderr, "no erasure of acme waits")

	restore(second)
	o.runAsOwner(t, "tenant", "reinstate", "acme")
	o.f = o.start(t, 0, oneSession)
	require.Equal(t, []string{"SEEN", "SEEN"}, o.verdictsOf(t, both...))

	restore(third)
	o.f = o.start(t, 0, oneSession)
	require.Equal(t, []string{"SEEN", "SEEN"}, o.verdictsOf(t, both...), "the reinstatement has a receipt")
	require.EqualValues(t, 1, o.sumOf(t, `select count(*) from dedup_action where kind = 'tenant.reinstate' and reason = 'test'`))
	o.erase(t, "acme")
	require.Zero(t, o.rowsOf(t, "acme"))
}

// The staging file kept production's archive section.
func TestOwnerURLOfAnotherDatabaseIsRefused(t *testing.T) {
	t.Parallel()
	o, _ := production(t)
	s := o.stagingOn(t, o.copyDatabase(t, "staging"))
	mixed := []string{"DEDUP_ARCHIVE_POSTGRES_URL=" + o.db.OwnerURL}
	for _, command := range []string{"tenant erase acme --live --reason test", "copy declare --force --reason test", "tenant hold acme --reason test", "doctor"} {
		r := s.try(t, mixed, strings.Fields(command)...)
		require.Equal(t, 1, r.code, command)
		require.Contains(t, r.stdout+r.stderr, "lead to different databases")
	}
	stopped, err := devservices.FreePort()
	require.NoError(t, err)
	down := "DEDUP_POSTGRES_URL=postgres://dedup_app@127.0.0.1:" + strconv.Itoa(stopped) + "/" + o.db.Name
	r := s.try(t, append(mixed, down), "tenant", "erase", "acme", "--live", "--reason", "test")
	require.Equal(t, 1, r.code, "staging's server is down, and its database has production's name")
	require.Contains(t, r.stderr, "dedup: cannot check")
	require.Zero(t, o.sumOf(t, `select count(*) from dedup_action`))

	pooled := strings.Replace(o.db.OwnerURL, "127.0.0.1", "localhost", 1)
	o.command(t, []string{"DEDUP_ARCHIVE_POSTGRES_URL=" + pooled}, "tenant", "hold", "acme", "--reason", "test")
}

// Release 0.3.0 writes the backup and the receipts, and runs a staging copy that writes
// receipts under production's ledger ID. The failover and the restore both change postgres.url.
func TestFailoverAndRestoreOfRelease030(t *testing.T) {
	t.Parallel()
	b, primary, standby := bundleOnPair(t, setup{Partitions: 1, Unprepared: true, Flows: readsX12})
	o := withOperatorTopic(t, b)
	o.grant(t)
	owner := func(b *bundle) []string { return []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL} }
	o.releasedCommand(t, released.V030, owner(b), "migrate", "up")
	o.releasedCommand(t, released.V030, nil, "topics", "ensure", o.raw[0])
	o.f = o.startReleased(t, released.V030, 0, oneSession)
	kept, reopened, erased := order("acme:edifact", "1", 5), keyed("acme:rest", "a", []byte("x")), order("beta:edifact", "1", 5)
	changed := o.feed(t, kept, reopened, erased, order("acme:edifact", "1", 6))[3]
	restore := o.dump(t)
	o.resent(t, "release", changed.String())
	actDone[client.Reopening](t, o, "reopen", "acme:rest", "a")
	o.releasedCommand(t, released.V030, owner(b), "tenant", "erase", "beta", "--live", "--reason", "contract ended")

	s := o.stagingOn(t, restore("staging"))
	s.f = s.startReleased(t, released.V030, 0, oneSession)
	rehearsed := s.feed(t, order("acme:edifact", "2", 5), order("acme:edifact", "2", 6))[1]
	s.resent(t, "release", rehearsed.String())
	s.releasedCommand(t, released.V030, owner(s.bundle), "tenant", "erase", "acme", "--live", "--reason", "rehearsal")
	s.f.term(t)
	for _, why := range []string{"court order", "tax audit"} {
		o.releasedCommand(t, released.V030, owner(b), "tenant", "hold", "acme", "--reason", why)
	}

	o.upgrade(t)
	require.Contains(t, o.runAsOwner(t, "tenant", "hold", "acme", "--release", "--name", "court order"), "tax audit")
	o.f.term(t)
	o.f = o.start(t, 0, oneSession)
	o.awaitSQL(t, `select bool_and(replay_lsn >= pg_current_wal_flush_lsn()) from pg_stat_replication`)
	require.NoError(t, primary.Stop(t.Context()))
	require.NoError(t, standby.Promote(t.Context()))
	o.f.kill(t) // it stays a member of the group
	promoted := *o.db
	for _, url := range []*string{&promoted.AdminURL, &promoted.OwnerURL, &promoted.AppURL} {
		*url = strings.Replace(*url, primary.Addr(), standby.Addr(), 1)
	}
	o.moveTo(t, &promoted)
	o.f = o.start(t, 0, oneSession)
	require.Equal(t, []string{"SEEN", "NEW"}, o.verdictsOf(t, in(0, kept, order("acme:edifact", "2", 5))...))

	o.f.term(t)
	o.vacate(t)
	o.moveTo(t, restore("restored"))
	o.upgrade(t)
	o.launch(t, 0, oneSession, "DEDUP_KAFKA_GROUP="+s.group).requireRefused(t, "dedup copy declare")
	o.f = o.start(t, 0, oneSession)
	require.Equal(t, []string{"SEEN", "SEEN", "NEW", "NEW"}, o.verdictsOf(t, in(0, kept, order("acme:edifact", "2", 5), reopened, erased)...))
	require.True(t, o.resent(t, "release", changed.String()).Repeated, "its own receipt applies")
	require.False(t, o.resent(t, "release", o.feed(t, order("acme:edifact", "2", 6))[0].String()).Repeated, "the copy's does not")
	o.requireClean(t, 8)

	s = o.stagingOn(t, restore("declared")) // the recipe, from a dump of the release
	s.upgrade(t)
	s.launch(t, 0, oneSession).requireRefused(t, "dedup copy declare")
	s.runAsOwner(t, "copy", "declare")
	s.f = s.start(t, 0, oneSession)
	require.Equal(t, []string{"SEEN", "SEEN"}, s.verdictsOf(t, in(0, kept, erased)...), "production's receipts do not apply")
}
