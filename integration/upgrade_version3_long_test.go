//go:build long

package integration

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/compat/released"
)

// testOrder has a test indicator that only key version 3 puts into the key.
func testOrder(control string) message {
	m := order("acme:edi", control, 5)
	m.Value = []byte(strings.Replace(string(m.Value), ":1402+"+control+"'", ":1402+"+control+"++++++2'", 1))
	return m
}

func TestUpgradeToKeyVersion3(t *testing.T) {
	t.Parallel()
	for version, release := range map[string]released.Release{"1": released.V010, "2": released.V020} {
		t.Run(release.Version, func(t *testing.T) {
			t.Parallel()
			b := newReleasedBundle(t, release, setup{Partitions: 1})
			expect := func(verdict string, messages ...message) {
				t.Helper()
				require.Equal(t, slices.Repeat([]string{verdict}, len(messages)), b.verdictsOf(t, messages...))
			}
			accepted := []message{edifactInvoice("1", "0930", 100), testOrder("7"), keyed("acme:rest", "headers:a/b", []byte("a"))}
			old := b.startReleased(t, release, 0)
			expect("NEW", accepted...)
			b.upgrade(t)
			refused := b.try(t, nil, "config", "activate")
			require.NotZero(t, refused.code)
			require.Contains(t, refused.stderr, "older release")
			old.term(t)

			t.Log("the ledger keeps its version")
			withAlias := b.withRules(t, "  - {match: \"acme:edi\", aliases: [document]}\n")
			require.Contains(t, withAlias.try(t, nil, "doctor").stdout, "key version "+version+", but the extractor document needs version 3")
			f := b.start(t, 0, patient)
			expect("SEEN", accepted...)
			expect("DRIFT", edifactInvoice("1", "1000", 100), order("acme:edi", "7", 5))

			t.Log("version 3 is activated under the running filter")
			activated := b.command(t, nil, "config", "activate")
			require.Contains(t, activated, "Key version 3 replaces version "+version)
			require.Contains(t, activated, "from raw to body")
			require.Contains(t, activated, "only identical bytes")
			expect("SEEN", accepted...)
			expect("DRIFT", edifactInvoice("1", "1100", 100)) // its row has only a raw hash
			expect("NEW", edifactInvoice("2", "0930", 100), testOrder("8"), order("acme:edi", "8", 5))
			expect("SEEN", edifactInvoice("2", "1000", 100))
			f.term(t)

			t.Log("the release reads the stored rules, and does not filter")
			program, err := release.Program(t.Context())
			require.NoError(t, err)
			old = b.launchCommand(t, program, "run", patient)
			old.awaitReason(t, "key_version")
			old.term(t)
		})
	}
}
