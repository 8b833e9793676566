package monitor

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestLoopSeries(t *testing.T) {
	t.Parallel()
	loop := func(scope, flow string) ledger.Looping {
		return ledger.Looping{Scope: scope, Flow: flow}
	}
	require.Equal(t, map[[2]string]int64{{"acme", "as2"}: 2, {"acme", "as4"}: 1, {"beta", "peppol"}: 1},
		loopSeries([]ledger.Looping{loop("acme:as2", "as2"), loop("acme:b2b", "as4"), loop("acme:as2", "as2")},
			[]ledger.FlowHours{{TenantFlow: "acme:as2"}, {TenantFlow: "beta:peppol"}}), "by flow, not by key space; a flow counts as one")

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
	for i := range maxQueues {
		open = append(open, ledger.OpenItems{Tenant: fmt.Sprintf("t%03d", i), Kind: "invalid", Count: 2})
	}
	series := openSeries(open)
	require.Len(t, series, maxQueues+1)
	require.Equal(t, int64(9), series[[2]string{"big", "drift"}])
	require.Equal(t, int64(2), series[[2]string{"other", "invalid"}])
}

// slowLoops is a ledger whose list of resent keys takes a while.
type slowLoops struct {
	takes                      time.Duration
	checks, leases, openCounts int
}

func (s *slowLoops) AcquireMonitorLease(context.Context, uuid.UUID, time.Duration) (*ledger.LoopMonitorState, time.Time, bool, error) {
	s.leases++
	return &ledger.LoopMonitorState{}, time.Now(), true, nil
}

func (s *slowLoops) Resent(context.Context, time.Time, int64, []ledger.Watched) ([]ledger.Resent, error) {
	s.checks++
	<-time.After(s.takes)
	return nil, nil
}

func (*slowLoops) SaveMonitorState(context.Context, uuid.UUID, *ledger.LoopMonitorState) error {
	return nil
}

func (*slowLoops) ReleaseMonitorLease(context.Context, uuid.UUID) error { return nil }

func (s *slowLoops) OpenItems(context.Context) ([]ledger.OpenItems, error) {
	s.openCounts++
	return nil, nil
}

func (*slowLoops) FlowHours(context.Context, time.Time, int64) ([]ledger.FlowHours, error) {
	return nil, nil
}

func TestSlowChecksForLoopsComeLessOften(t *testing.T) {
	t.Parallel()
	for takes, inAnHour := range map[time.Duration]int{100 * time.Millisecond: 120, 2 * time.Second: 30, 20 * time.Second: 6} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour-time.Second)
			defer cancel()
			store := &slowLoops{takes: takes}
			NewRetryLoops(store, 20, 30*time.Second, prometheus.NewRegistry(), slog.New(slog.DiscardHandler)).Run(ctx)
			require.Equal(t, inAnHour, store.checks, takes)
			require.Equal(t, 120, store.leases, "no other process takes over meanwhile")
			require.Equal(t, 120, store.openCounts)
		})
	}
}
