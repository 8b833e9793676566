//go:build tools

package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// failoverFaults are sequences that release 0.10.0 fails, each with the kind of its violation.
var failoverFaults = []struct{ name, kind, steps string }{
	{"a skipped record", "judged again", "skip acme/keyed1 0; reject 0; failover"},
	{"a failback", "judged again", "tombstone 0; failover; failover new"},
	{"a partition that the mirror lacks", "withheld", "start; lag 0 raw; lag 0 clean; send acme/keyed1 0; failover"},
	{"a second raw topic", "doubled", "start; backup; send acme/keyed1 4; failover backup early"},
	{"a delivery of a second raw topic", "withheld", "start; lag 0 spare; lag 0 clean; send acme/keyed1 4; failover early"},
	{"traffic after an erasure", "wrong report", "start; backup; send beta/keyed1 0; erase beta; send beta/invoice1 0; failover backup"},
	{
		"a changed copy among missing deliveries", "listed twice",
		"send acme/keyed1 0; lag 0 clean; lag 0 duplicates; send acme/keyed2 0; correct acme/keyed1 0; traffic; failover",
	},
}

func failoverJobs(t *testing.T) (jobs []*job) {
	t.Helper()
	for _, fault := range failoverFaults {
		jobs = append(jobs, written(t, fault.name, fault.steps))
	}
	return jobs
}

func TestFailoversLoseAndDoubleNothing(t *testing.T) {
	t.Parallel()
	require.NoError(t, hired(t, campaign{}, 2).conduct(t.Context(), failoverJobs(t)))
}

// A raw topic that was recreated has several topic IDs to retire, or a successor that was filtered already.
func TestRetiringARecreatedTopic(t *testing.T) {
	t.Parallel()
	require.NoError(t, hired(t, campaign{}, 2).conduct(t.Context(), []*job{
		written(t, "its outputs have expired", "start; backup; recreate raw; recreate clean; send acme/keyed1 0; expire raw; expire clean; restore"),
		written(t, "a partition after the backup", "start; recreate raw; start; backup; extend raw; send acme/keyed1 2; failover backup"),
		written(t, "a second delivery that the mirror lacks",
			"start; backup; send acme/keyed1 0; recreate raw; restore; lag 1 raw; lag 1 clean; correct acme/keyed1 1; failover early"),
		written(t, "a filter that starts early", "start; recreate raw; start; backup; extend raw; send acme/keyed1 2; failover backup early"),
	}))
}

// Clean gets a further partition after raw, and the mirror lacks a delivery that went by key in between.
func TestAMirrorLacksADeliveryThatWentByKey(t *testing.T) {
	t.Parallel()
	const byKey = "lag 0 clean; send beta/orders1 1; extend clean; traffic; "
	onlyHeld := written(t, "only a duplicate went by key",
		"send acme/keyed1 0; extend raw; resend acme/keyed1 2; extend clean; send acme/keyed2 2; expire duplicates; failover")

	require.NoError(t, hired(t, campaign{}, 2).conduct(t.Context(), []*job{
		written(t, "no restore", "extend raw; "+byKey+"failover"),
		written(t, "a backup without the position", "backup; extend raw; "+byKey+"restore; traffic; failover"),
		written(t, "a backup with the old counts", "extend raw; send beta/orders2 0; backup; "+byKey+"restore; traffic; failover"),
		onlyHeld,
	}))
	require.Zero(t, onlyHeld.counts["retire asked for "+askJudgeAgain])
}
