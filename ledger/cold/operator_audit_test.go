package cold_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// TestRecord: an act that changes nothing stands among the others, as the application's
// role, and is told to those whose scope it is of.
func TestRecord(t *testing.T) {
	t.Parallel()
	b := setup(t)
	id, err := b.l.Record(t.Context(), ledger.Key{Scope: "acme:as2", Key: "k"}, &ledger.Action{Actor: "maria", Kind: "payload", Target: "duplicates/3/1", Reason: "read", Detail: map[string]string{"from": "x"}})
	require.NoError(t, err)
	for who, sees := range map[string]bool{"acme": true, "beta": false} {
		act, err := b.l.Action(t.Context(), tenants{who}, id)
		require.Equal(t, sees, err == nil, who)
		if sees {
			require.Equal(t, []string{"maria", "payload", "acme:as2", "k", "duplicates/3/1", "read", `{"from": "x"}`},
				[]string{act.Actor, act.Kind, act.Scope, act.Key, act.Target, act.Reason, string(act.Detail)})
		}
	}
	_, err = b.l.Record(t.Context(), ledger.Key{}, &ledger.Action{Actor: "a\x00", Kind: "payload", Reason: "read"})
	require.ErrorIs(t, err, ledger.ErrQuery)
}
