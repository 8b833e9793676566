package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestWindowClockAndPurgeAfterFollowTheFlow(t *testing.T) {
	t.Parallel()
	s := newSet(t, true, "match=acme:orders purge_after=never", "match=acme:* window_clock=record purge_after=1d")
	for scope, want := range map[topics.Scope]Flow{
		{Tenant: "acme", Flow: "orders"}:  {RecordClock: true},
		{Tenant: "acme", Flow: "reports"}: {RecordClock: true, PurgeAfter: 24 * time.Hour},
		{Tenant: "other", Flow: "orders"}: {},
	} {
		flow, _ := s.Flow(scope.String())
		require.Equal(t, want.PurgeAfter, flow.PurgeAfter, scope)
		require.Equal(t, want.RecordClock, NewKeyer(s).Key(scope, []byte(aliasedOrder), nil).RecordClock, scope)
	}
	require.True(t, s.Purges())
	require.False(t, newSet(t, true, "match=*:* purge_after=never").Purges())
	_, err := New([]Rule{rule(t, 0, "match=*:* window_clock=event")}, true)
	require.ErrorContains(t, err, "ledger or record")
}

func TestOriginalUnderTheRecordClock(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_000_000, 0)
	window := func(at time.Time, partition int32) Window {
		return WindowOf(&ledger.Registration{RecordTime: at, Origin: ledger.Origin{Partition: partition}, Keys: []ledger.Key{{Window: time.Minute}}}, now)
	}
	accepted := []Window{window(time.Unix(1000, 0), 0), window(time.Unix(2000, 0), 0)}
	for _, c := range []struct {
		second    int64
		partition int32
		index     int
		duplicate bool
	}{
		{1059, 1, 0, true},
		{2059, 0, 1, true},
		{2060, 0, 2, false},
		{1060, 0, 1, false},
		{1060, 1, 1, false},
		{1940, 1, 1, false},
		{1941, 1, 1, true},
		{5, 0, 0, false},
	} {
		i, duplicate := window(time.Unix(c.second, 0), c.partition).Original(accepted)
		require.Equal(t, []any{c.index, c.duplicate}, []any{i, duplicate}, "%+v", c)
	}
	for _, at := range []time.Time{{}, time.UnixMilli(0), time.UnixMilli(-1), now.Add(time.Millisecond)} {
		require.Equal(t, now, window(at, 0).Start, at)
	}
}
