package purge

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/sweep"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// emptyStore has no flows.
type emptyStore struct {
	Store
	horizon time.Time
	err     error
}

func (*emptyStore) PrepareMonths(context.Context) error { return nil }

func (s *emptyStore) TenantFlows(context.Context) ([]string, error) { return nil, s.err }

func (s *emptyStore) Horizon(context.Context) (now, horizon time.Time, err error) {
	return time.Now(), s.horizon, nil
}

func TestTheDelayGrowsWhateverStopsThePurge(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store, start, reg := &emptyStore{}, time.Now(), prometheus.NewRegistry()
		job := NewJob(store, nil, reg, slog.New(slog.DiscardHandler))
		hoursBehind := func(horizon time.Time, err error) int {
			<-time.After(time.Hour)
			store.horizon, store.err = horizon, err
			require.ErrorIs(t, job.Sweep(t.Context()), err)
			metrics, err := reg.Gather()
			require.NoError(t, err)
			require.Equal(t, "dedup_purge_delay_seconds", metrics[0].GetName())
			return int(metrics[0].GetMetric()[0].GetGauge().GetValue() / 3600)
		}
		require.Equal(t, 1, hoursBehind(time.Unix(0, 0), nil), "a group has never caught up")
		require.Equal(t, 0, hoursBehind(start.Add(2*time.Hour), nil))
		require.Equal(t, 1, hoursBehind(start.Add(2*time.Hour), nil), "lag")
		require.Equal(t, 2, hoursBehind(start.Add(4*time.Hour), errors.New("timeout")))
		require.Equal(t, 0, hoursBehind(start.Add(5*time.Hour), nil))
	})
}

// twoMonths fails on its first month, which the archive may have dropped meanwhile.
type twoMonths struct {
	emptyStore
	tables  []sweep.Table
	dropped bool
	swept   int
}

func (*twoMonths) TenantFlows(context.Context) ([]string, error) { return []string{"a:b"}, nil }

func (s *twoMonths) Tables(context.Context) ([]sweep.Table, error) { return s.tables, nil }

func (*twoMonths) Lease(context.Context, string, uuid.UUID, time.Duration) (bool, error) {
	return true, nil
}

func (s *twoMonths) Shrink(_ context.Context, t sweep.Table) error {
	if !t.Month.IsZero() {
		s.swept++
		return nil
	}
	if s.dropped {
		s.tables = s.tables[1:]
	}
	return errors.New("no such table")
}

func purgeAll(t *testing.T) *rules.Set {
	t.Helper()
	rule, _ := rules.Read("flows[0]", setting.Place{}, []setting.Entry{
		{Name: "match", Value: setting.Written{Shape: setting.Scalar, Text: "*:*"}},
		{Name: "purge_after", Value: setting.Written{Shape: setting.Scalar, Text: "1h"}},
	})
	set, err := rules.New([]rules.Rule{rule}, true)
	require.NoError(t, err)
	return set
}

func TestASweepPassesAMonthThatWasJustArchived(t *testing.T) {
	t.Parallel()
	store := &twoMonths{tables: []sweep.Table{{}, {Month: time.Unix(0, 0)}}}
	job := NewJob(store, purgeAll(t), prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
	require.Error(t, job.Sweep(t.Context()))
	store.dropped = true
	require.NoError(t, job.Sweep(t.Context()))
	require.Equal(t, 1, store.swept)
}

// slowStore has a flow whose scope is locked, and one that times out on page 5.
type slowStore struct {
	twoMonths
	pages map[string]int64 // purged, by flow
}

func (*slowStore) TenantFlows(context.Context) ([]string, error) {
	return []string{"a:locked", "a:slow", "b:quick"}, nil
}

func (s *slowStore) Purge(_ context.Context, _ sweep.Table, page, pages int64, after map[string]int64) (sweep.Step, error) {
	switch {
	case after["a:slow"] > 0 && page <= 5 && 5 < page+pages:
		return sweep.Step{}, ledger.ErrTimedOut
	case after["a:locked"] > 0:
		return sweep.Step{}, ledger.ErrLocked
	}
	for flow := range after {
		s.pages[flow] += pages
	}
	return sweep.Step{Rows: 1}, nil
}

func TestATimeoutSkipsOnlyWhatFailsAlone(t *testing.T) {
	t.Parallel()
	store := &slowStore{twoMonths{tables: []sweep.Table{{Month: time.Unix(0, 0), Pages: 96}}}, map[string]int64{}}
	job := NewJob(store, purgeAll(t), prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
	require.ErrorContains(t, job.Sweep(t.Context()), "a:slow")
	require.Equal(t, map[string]int64{"a:slow": 95, "b:quick": 96}, store.pages)
}
