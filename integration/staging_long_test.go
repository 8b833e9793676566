//go:build long

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Only postgres.url differs, so the copy would take production's partitions.
func TestCopyWithProductionsSettingsIsRefusedForGood(t *testing.T) {
	t.Parallel()
	o, _ := production(t)
	db := o.copyDatabase(t, "staging")
	onCopy := expiresSoon(oneSession, "DEDUP_POSTGRES_URL="+db.AppURL)
	o.f = o.start(t, 0, oneSession)
	o.launch(t, 0, onCopy...).requireRefused(t, "the original's filters are running")
	require.Equal(t, []string{"NEW"}, o.verdictsOf(t, in0(order("acme:edifact", "2", 5))))
	refused := func(why string, environ ...string) {
		r := o.try(t, append(environ, "DEDUP_POSTGRES_URL="+db.OwnerURL), "copy", "promote", "--reason", "test")
		require.Equal(t, 1, r.code, r.stdout)
		require.Contains(t, r.stderr, why)
	}
	refused("filters are running")
	refused("filters are running", "DEDUP_KAFKA_GROUP=another")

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
