//go:build tools

package integration

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
)

// pg_restore --clean changes neither the timeline nor the server's start time. The
// filter is frozen during the restore, so it sees no error either.
func TestPgRestoreUnderAnIdleFilter(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2, Flows: `- {match: "acme:both", entry: both}`})
	s := &behind{bundle: b, filter: b.start(t, 0, oneSession), api: b.serve(t)}
	s.send(t, "known", 2)
	dump := filepath.Join(b.dir, "dump")
	out, err := exec.CommandContext(t.Context(), "pg_dump", "-Fc", "-f", dump, b.db.AdminURL).CombinedOutput()
	require.NoError(t, err, "%s", out)
	s.lost = s.send(t, "lost", 50)
	// Frozen within a transaction of a background job, it would block pg_restore for ever.
	until(t, "a freeze between transactions", func(context.Context) (bool, error) {
		s.filter.freeze(t)
		idle := ask[bool](t, b, `select count(xact_start) = 0 from pg_stat_activity where datname = current_database() and usename = $1`, devservices.RoleApp)
		if !idle {
			s.filter.thaw(t)
		}
		return idle, nil
	})
	// It exits with 1 because it cannot drop the partitions' inherited indexes one by one.
	out, _ = exec.CommandContext(t.Context(), "pg_restore", "--clean", "-d", b.db.AdminURL, dump).CombinedOutput()
	require.Equal(t, 2, ask[int](t, b, `select count(*) from dedup_ledger`), "%s", out)
	require.Equal(t, "ledger.behind_kafka", s.ask(t, "acme:both", "another").verdict())
	s.filter.thaw(t)
	require.Equal(t, map[string]int{"SEEN": 50}, s.awaitVerdicts(t))
	var resends []message
	for i, key := range s.lost {
		resends = append(resends, in(1-i%2, keyed("acme:both", key, []byte(key)))...)
	}
	b.produce(t, resends...)
	b.awaitDrained(t)
	b.requireClean(t, 52)
}

func TestCachePreventsDoublesAfterAsyncFailover(t *testing.T) {
	t.Parallel()
	b, primary, standby := bundleOnPair(t, setup{Hub: true, Partitions: 2})
	both := strings.Replace(b.db.AppURL, primary.Addr(), primary.Addr()+","+standby.Addr(), 1) + "&target_session_attrs=read-write"
	f := b.start(t, 0, oneSession, patientRedis, "DEDUP_POSTGRES_URL="+both)
	require.NoError(t, standby.Stop(t.Context()))
	b.resendDuringRecovery(t, f, distinctOrders("a", 50), distinctOrders("a", 50), func() {
		require.NoError(t, primary.Stop(t.Context()))
		require.NoError(t, standby.Start(t.Context()))
		require.NoError(t, standby.Promote(t.Context()))
		b.db.AdminURL = strings.Replace(b.db.AdminURL, primary.Addr(), standby.Addr(), 1)
		b.db.OwnerURL = strings.Replace(b.db.OwnerURL, primary.Addr(), standby.Addr(), 1)
	})
}
