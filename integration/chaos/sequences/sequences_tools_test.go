//go:build tools

package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/program"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/devservices/docker"
)

func hired(t *testing.T, c campaign, workers int) *campaign {
	t.Helper()
	path, err := program.Path()
	require.NoError(t, err)
	return hiredFor(t, path, c, workers)
}

func hiredFor(t *testing.T, path string, c campaign, workers int) *campaign {
	t.Helper()
	services, err := devservices.Start(t.Context(), devservices.Options{Connect: docker.Connect})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, services.Close()) })
	c.out = t.Output()
	require.NoError(t, c.hire(t.Context(), services, path, workers))
	return &c
}

//nolint:paralleltest // it runs several hubs at once, and beside other such tests they starve a starting broker
func TestShortSequences(t *testing.T) {
	c := hired(t, campaign{}, 3)

	// A failed command is an excuse, so this one shows that each action takes effect. Its replay includes six parts.
	actions := written(t, "actions", "preset; send acme/strict1 0; backup; activate rules; redrive acme; correct acme/strict1 1; "+
		"release acme/strict1 listed; restore; replay; reopen acme/strict1")
	custody := written(t, "custody", "history acme; history beta; backup; archive; hold acme; erase beta; restore; erase acme")
	changeLost := written(t, "a held change went with its topic", "start; send acme/keyed1 0; backup; correct acme/keyed1 0; recreate duplicates; restore")
	jobs := []*job{
		actions, custody,
		written(t, "replaced rules", "send acme/dated1 0; activate rules; send acme/dated1 1; send acme/strict1 0; activate rules; send acme/strict1 0"),
		written(t, "delivered while held", "preset; send acme/keyed1 0; correct acme/keyed1 0; reopen acme/keyed1; resend acme/keyed1 0; release acme/keyed1 raw"),
		written(t, "delivered and reopened under another key",
			"send acme/dated1 0; correct acme/dated1 0; activate rules; resend acme/dated1 0; reopen acme/dated1; activate rules"),
		written(t, "an orphan of replaced rules", "send acme/dated1 1; backup busy; recreate clean; correct acme/dated1 0; correct acme/dated1 1; activate rules; restore"),
		written(t, "another ID", "start; backup; init /id; send acme/orders1 0; id header:ref; send acme/orders1 1; send acme/orders2 0; restore; id none; redrive acme"),
		// The backup is older than the raw partition's position.
		written(t, "a first ID on an emptied ledger", "backup; send acme/orders1 0; restore; id /id"),
		written(t, "outputs sent by key", "no-receipts; backup; extend raw; send acme/keyed1 2; extend clean; restore"),
		written(t, "outputs sent by key, and a reset", "no-receipts; start; backup; extend raw; send acme/keyed1 2; extend clean; reset latest; restore"),
		written(t, "outputs sent by key, and no offsets", "no-receipts; start; backup; extend raw; send acme/keyed1 2; extend clean; reset delete; restore"),
		written(t, "outputs sent by key outlive raw", "no-receipts; start; backup; extend raw; send acme/keyed1 2; extend clean; expire raw; reset delete; restore"),
		written(t, "only the first output went by key", "no-receipts; start; backup; extend raw; send acme/keyed1 2; extend clean; send acme/keyed2 2; expire raw; restore"),
		written(t, "only clean has the record", "preset; backup; send acme/keyed1 0; expire raw; restore"),
		written(t, "a deleted raw topic", "start; backup; extend all; send acme/keyed1 2; recreate raw; restore"),
		written(t, "a deleted raw topic waits after a promotion", "start; backup; recreate raw; traffic; recreate clean; traffic; backup; promote lagging"),
		written(t, "a mirror that was deleted since the backup", "start; backup; send acme/keyed1 0; recreate clean; recreate raw; send acme/keyed2 0; recreate raw; restore"),
		written(t, "a restore forgets who was first",
			"start; backup; send acme/shipping1 0; send acme/billing1 0; correct acme/billing1 1; restore; release acme/billing1 listed; reopen acme/shipping1"),
		written(t, "a restore forgets a rename, a skip and a reused clean topic",
			"start; backup; send acme/shipping1 0; move; rename; skip acme/shipping1 0; send acme/shipping2 1; move; send acme/depot2 0; restore; activate version"),
		written(t, "a restore forgets that a renamed topic had moved before its clean topic was reused",
			"send acme/shipping1 0; rename remove; move; reuse; send acme/depot1 0; restore; traffic; resend acme/shipping1 0"),
		written(t, "a renamed topic moves before its first event", "send acme/shipping1 0; rename remove; move; reuse; send acme/depot1 0"),
		written(t, "an outage outlasts the window", "start; backup; send acme/brief1 0; outage; resend acme/brief1 1; outage; restore; correct acme/brief1 0"),
		changeLost,
		written(t, "a commit without a trace", "start; backup; send acme/keyed1 0; recreate clean; reset delete; restore"),
	}
	jobs = append(jobs, &job{name: "seed-0", sequence: withPreset(0, draw(0, 10))}) // make sequences draws more
	require.NoError(t, c.conduct(t.Context(), jobs))
	for name, want := range map[string]int{"redriven": 1, "released": 1, "replayed": 2 + 6, "failed command: reopen": 0} {
		require.Equal(t, want, actions.counts[name], name)
	}
	require.Equal(t, 1, changeLost.counts["excused: its partition blocked with outputs_gone"])
	require.Positive(t, actions.counts["resends in a new envelope"])
	require.Positive(t, actions.counts["figures of the report"])
	for _, name := range []string{"archive runs", "adopted", "erasures refused under hold"} {
		require.Equal(t, 1, custody.counts[name], name)
	}
}
