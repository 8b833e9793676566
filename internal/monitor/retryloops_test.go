package monitor

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestLoopSeries(t *testing.T) {
	t.Parallel()
	loop := func(scope, flow string) ledger.Looping {
		return ledger.Looping{Watched: ledger.Watched{Scope: scope, Flow: flow}}
	}
	require.Equal(t, map[[2]string]int64{{"acme", "as2"}: 2, {"acme", "as4"}: 1, {"beta", "peppol"}: 1},
		loopSeries([]ledger.Looping{loop("acme:as2", "as2"), loop("acme:b2b", "as4"), loop("acme:as2", "as2")},
			[]ledger.FlowHours{{Account: "acme:as2"}, {Account: "beta:peppol"}}), "by flow, not by key space; a flow counts as one")

	var many []ledger.Looping
	for i := range 3 * maxLoops {
		many = append(many, loop(fmt.Sprintf("t%03d:as2", i), "as2"))
	}
	series := loopSeries(append(many, loop("t149:as2", "as2")), nil)
	require.Len(t, series, maxLoops+1)
	require.Equal(t, int64(2*maxLoops), series[[2]string{"other", "other"}])
	require.Equal(t, int64(2), series[[2]string{"t149", "as2"}], "the largest keep theirs")
}

func TestOpenSeries(t *testing.T) {
	t.Parallel()
	open := []ledger.OpenItems{{Tenant: "big", Kind: "drift", Count: 9}}
	for i := range maxTenants {
		open = append(open, ledger.OpenItems{Tenant: fmt.Sprintf("t%03d", i), Kind: "invalid", Count: 2})
	}
	series := openSeries(open)
	require.Len(t, series, maxTenants+1)
	require.Equal(t, int64(9), series[[2]string{"big", "drift"}])
	require.Equal(t, int64(2), series[[2]string{"other", "invalid"}])
}
