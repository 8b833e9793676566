package rollout

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
)

func TestBatchesInRawKeepALedgerFromKeyVersion10(t *testing.T) {
	t.Parallel()
	const config = "preset: hub\ntopics: {intake: 'intake.{raw}'}\nflows: [{match: 'a:whole', message_level: interchange}]"

	for name, c := range map[string]struct {
		from, want msgkey.Version
		scope      string
		force      bool
	}{
		"a flow that is split":     {msgkey.Version9, msgkey.Version9, "a:as2", false},
		"an older ledger":          {msgkey.Version8, msgkey.Version9, "a:as2", false},
		"with --force":             {msgkey.Version9, msgkey.CurrentVersion(), "a:as2", true},
		"a flow that is not split": {msgkey.Version9, msgkey.CurrentVersion(), "a:whole", false},
		"a ledger that has moved":  {msgkey.Version10, msgkey.CurrentVersion(), "a:as2", false},
	} {
		_, set, m := configured(t, config)
		was := m
		if c.from < msgkey.CurrentVersion() {
			was = m.older[c.from-msgkey.Version1]
		}
		l := ledgerWith(was.rules())

		batches := func(context.Context, time.Duration) ([]string, error) { return []string{c.scope}, nil }
		a, err := Activate(t.Context(), l, set, &m, ActivateOptions{Force: c.force, Batches: batches})
		require.NoError(t, err, name)
		stored, err := rules.ParseKeyRules(l.active.Text)
		require.NoError(t, err)
		version, err := stored.Version()
		require.NoError(t, err)
		require.Equal(t, c.want, version, name)

		var said strings.Builder
		require.NoError(t, a.Print(&said))
		require.Equal(t, c.want == msgkey.Version9, strings.Contains(said.String(), "batches of a:as2"), name)
		require.Equal(t, c.want == msgkey.Version9, a.Unfinished() != nil, name)
		require.Empty(t, m.Mismatch(&l.active), name)
	}
}
