//go:build tools && releases

package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/dev/released"
)

// Release 0.3.0 writes the backup and the receipts, and runs a staging copy that writes
// receipts under production's ledger ID. The failover and the restore both change postgres.url.
func TestFailoverAndRestoreOfRelease030(t *testing.T) {
	t.Parallel()
	b, primary, standby := bundleOnPair(t, setup{Partitions: 1, Unprepared: true, Flows: readsX12})
	o := withOperatorTopic(t, b)
	o.grant(t)
	owner := func(b *bundle) []string { return []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL} }
	o.installRelease(t, released.V030)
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

	o.f.term(t)
	o.upgrade(t)
	require.Contains(t, o.runAsOwner(t, "tenant", "hold", "acme", "--release", "--name", "court order"), "tax audit")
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

func TestMarkOfRelease040IsLiftedAfterASwitchover(t *testing.T) {
	t.Parallel()
	b, one, two := bundleOnPair(t, setup{Partitions: 1, Unprepared: true, Flows: readsX12})
	o, env := &operated{bundle: b}, expiresSoon(oneSession, "DEDUP_PROCESSOR_SLOT=1")
	o.installRelease(t, released.V040)
	old := o.startReleased(t, released.V040, 0, oneSession)
	first := in0(order("acme:edifact", "1", 5))
	o.verdictsOf(t, first)
	o.switchOver(t, one, two)
	program, err := released.V040.Program(t.Context())
	require.NoError(t, err)
	o.launchCommand(t, program, "run", env...).requireRefused(t, "is a copy")
	old.kill(t)

	o.upgrade(t)
	api := o.launchServe(t)
	api.awaitReason(t, "start a filter")
	o.start(t, 0, oneSession)
	require.Equal(t, []string{"SEEN"}, o.verdictsOf(t, first))
	api.awaitReady(t)
}
