package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

//suite:full
func TestRestoreKeepsLegalHolds(t *testing.T) {
	t.Parallel()
	o, pg := operateOnOwnPostgres(t, setup{Partitions: 1})
	o.verdictsOf(t, in(0, order("acme:edifact", "1", 5), order("beta:edifact", "1", 5))...)
	backup := o.copyData(t, pg)
	o.runAsOwner(t, "tenant", "hold", "acme", "--name", "court")
	o.runAsOwner(t, "tenant", "hold", "acme", "--name", "audit")
	o.runAsOwner(t, "tenant", "hold", "acme", "--name", "audit", "--release")
	o.runAsOwner(t, "tenant", "hold", "beta")
	o.runAsOwner(t, "tenant", "hold", "beta", "--release")
	o.f.term(t)
	const holds = `select coalesce(string_agg(tenant || holds::text, ' '), '') from dedup_tenant where held`

	o.putBack(t, pg, backup)
	require.Equal(t, 1, o.tryAsOwner(t, "tenant", "erase", "acme", "--live").code, "before any filter has started")
	require.Equal(t, "acme{court}", ask[string](t, o.bundle, holds))

	o.putBack(t, pg, backup)
	o.start(t, 0, oneSession)
	require.Equal(t, "acme{court}", ask[string](t, o.bundle, holds))
}
