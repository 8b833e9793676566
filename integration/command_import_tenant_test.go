package integration

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

//suite:full
func TestAMovedTenantKeepsItsReleasesAndReplacedRules(t *testing.T) {
	t.Parallel()
	const before, after = `- {match: "{acme,beta}:edi", aliases: [document]}`, `- {match: "{acme,beta}:edi", aliases: [document], namespace: b2b}`
	from := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: before}), true)
	from.f = from.start(t, 0, oneSession)
	older, invoice, changed := order("acme:edi", "7", 5), edifactInvoice("1", "0930", 100), edifactInvoice("2", "0930", 90)
	from.feed(t, older, order("beta:edi", "7", 5))
	from.changeRules(t, before, after)
	held := from.feed(t, invoice, changed)[1].String()
	export := func() string {
		dir := t.TempDir()
		from.command(t, nil, "tenant", "export", "acme", "--dir", dir, "--reason", "move")
		return dir
	}
	dir := export()
	text, err := os.ReadFile(filepath.Join(dir, "ledger.json"))
	require.NoError(t, err)
	require.NotContains(t, string(text), "beta")

	to := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:edi", aliases: [document], namespace: b2b}`}), true)
	refused := to.withRules(t, "  "+before+"\n").try(t, nil, "import", dir, "--reason", "move")
	require.Equal(t, 1, refused.code)
	require.Contains(t, refused.stderr, "namespace")
	require.Contains(t, to.command(t, nil, "import", dir, "--dry-run"), held)
	require.True(t, ask[bool](t, to.bundle, `select fingerprint is null and not exists (select from dedup_scope) from dedup_meta`))
	require.Contains(t, to.command(t, nil, "import", dir, "--reason", "move"), held)

	to.f = to.start(t, 0, oneSession)
	for range 2 { // the second time, Redis names the other ledger's records
		require.Equal(t, []string{"SEEN", "SEEN", "DRIFT"}, to.verdictsOf(t, older, edifactInvoice("3", "1600", 100), changed))
	}
	require.NotContains(t, to.f.child.Log(), "PostgreSQL has lost")
	require.Zero(t, to.sumOf(t, `select count(*) from dedup_sighting where state = 'open'`))

	t.Log("the item is released where it stayed, so the new ledger must not send its payload again")
	from.resent(t, "release", held)
	to.command(t, nil, "import", export(), "--reason", "move")
	copied := to.feed(t, changed)[0].String()
	require.Contains(t, to.command(t, to.f.server(), "release", copied, "--reason", "test"), "already released")
	require.Empty(t, to.committedIn(t, to.clean...))
	require.EqualValues(t, 1, to.sumOf(t, `select count(*) from dedup_action where kind = 'config.activate'`))
	to.command(t, nil, "doctor", "--deep")
}
