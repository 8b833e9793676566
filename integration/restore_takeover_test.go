package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

const wasReplaced = "this database was replaced"

// requireReplaced waits for the end of a process that was running.
func (f *filter) requireReplaced(t *testing.T) {
	t.Helper()
	code, log := f.ends(t)
	require.Equal(t, 1, code)
	require.Contains(t, log, wasReplaced)
}

//suite:full
func TestOldDatabaseIsRefusedAfterATakeover(t *testing.T) {
	t.Parallel()
	o, _ := production(t)
	old, moved, backup := o.db, o.copyDatabase(t, "moved"), o.copyDatabase(t, "backup")
	api := o.serve(t)
	o.vacate(t)
	o.moveTo(t, moved)
	o.f = o.start(t, 0, oneSession)

	onOld := "DEDUP_POSTGRES_URL=" + old.AppURL
	o.launch(t, 1, oneSession, onOld).requireRefused(t, wasReplaced) // before any commit
	o.launchServe(t, onOld).requireRefused(t, wasReplaced)
	api.requireReplaced(t)
	for _, command := range [][]string{
		{"warm"},
		{"doctor"},
		{"config", "activate"},
		{"tenant", "hold", "acme", "--reason", "test"},
		{"tenant", "erase", "acme", "--live", "--reason", "test"},
		{"topics", "adopt", o.raw[0], "--reason", "test"},
	} {
		r := o.try(t, []string{"DEDUP_POSTGRES_URL=" + old.OwnerURL}, command...)
		require.Equal(t, 1, r.code, command)
		require.Contains(t, r.stdout+r.stderr, wasReplaced, command)
	}
	require.Contains(t, o.try(t, []string{"DEDUP_POSTGRES_URL=" + old.OwnerURL}, "copy", "promote", "--reason", "test").stderr, "filters are running")

	filterAndStop := func(verdict string) {
		require.Equal(t, []string{verdict}, o.verdictsOf(t, in0(order("acme:edifact", "2", 5))))
		o.f.term(t)
		o.vacate(t)
	}
	filterAndStop("NEW")

	o.moveTo(t, backup) // older than the takeover
	o.f = o.start(t, 0, oneSession)
	filterAndStop("SEEN")
	o.launch(t, 0, oneSession, "DEDUP_POSTGRES_URL="+moved.AppURL).requireRefused(t, wasReplaced)

	o.moveTo(t, old)
	o.runAsOwner(t, "copy", "promote")
	o.f = o.start(t, 0, oneSession)
	filterAndStop("SEEN")
	o.launch(t, 0, oneSession, "DEDUP_POSTGRES_URL="+backup.AppURL).requireRefused(t, wasReplaced)

	o.moveTo(t, newBundle(t, setup{NoTopics: true}).db) // a new ledger inherits no takeover
	o.runAsOwner(t, "topics", "adopt", o.raw[0])
	o.f = o.start(t, 0, oneSession)
	filterAndStop("SEEN")
}
