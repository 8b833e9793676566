package rollout

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestFollowingTheLedgersVersion(t *testing.T) {
	t.Parallel()
	_, set, m := configured(t, "")
	keyUnder := func(active ledger.Rules, now time.Time) ledger.Keyed {
		require.Empty(t, m.Mismatch(&active))
		m.follow(&active, now)
		require.Equal(t, active.Fingerprint, m.InUse())
		return rules.NewKeyer(set).Key(topics.Scope{Tenant: "a", Flow: "as2"}, []byte(`<cXML payloadID="1"/>`), func(name string, back int) ([]byte, bool) {
			return []byte("x"), back == 0 && name != "dedup-key"
		})
	}
	until := time.Date(2026, 11, 2, 0, 0, 0, 0, time.UTC)
	moved, err := encodeRules(m.definition.WithPreviousUntil(until))
	require.NoError(t, err)

	require.Equal(t, "as2:x/x", keyUnder(m.previous.rules(), until).Key.Key)
	during := keyUnder(moved.rules(), until)
	require.Equal(t, []string{"cxml:1", "as2:x/x"}, []string{during.Key.Key, during.Previous.Key.Key})
	require.Nil(t, keyUnder(moved.rules(), until.Add(time.Second)).Previous)
	require.Nil(t, keyUnder(m.rules(), until).Previous, "a new ledger")
}
