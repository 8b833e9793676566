//go:build long

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFilterEndsASilentConnection(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Flows: `- {match: "acme:as4", entry: both}`})
	b.start(t, 0)
	env, _ := b.stallStatement(t, "hdr:silent", true)
	f := b.serve(t, shortCalls, env)
	f.firstVerdict(t, "first")
	require.Equal(t, "ledger.unavailable", f.check(t, "", "acme:as4", "silent", shaOne).verdict())
	f.kill(t)
	b.produce(t, orders("acme:as4", 0, 3)...)
	b.awaitSQL(t, `select count(*) = 3 from dedup_ledger where origin_gate = 1`)
}
