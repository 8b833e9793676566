//go:build long

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRestoreKeepsAnActivation(t *testing.T) {
	t.Parallel()
	forRestores(t, setup{Partitions: 1, Flows: readsX12}, func(t *testing.T, o *operated, backUp func() func()) {
		restore := backUp()
		o.changeRules(t, readsX12, readsEDIFACT)
		active := ask[string](t, o.bundle, `select fingerprint from dedup_meta`)
		invoice := in0(order("acme:strict", "1", 5))
		require.Equal(t, []string{"NEW"}, o.verdictsOf(t, invoice))
		restore()
		require.Equal(t, []string{"SEEN"}, o.verdictsOf(t, invoice))
		require.Equal(t, active, ask[string](t, o.bundle, `select fingerprint from dedup_meta`))
		require.EqualValues(t, 1, o.sumOf(t, `select count(*) from dedup_action where kind = 'config.activate' and reason = 'test'`))
	})
}
