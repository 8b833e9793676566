package try

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

// Twenty devices report every hour, and each report is resent a second later.
func TestABacklogIsJudgedByTheFlowsClock(t *testing.T) {
	t.Parallel()
	var records []*kgo.Record
	for n := range 480 {
		at := time.Duration(n/20) * time.Hour
		records = append(records, record(at, fmt.Sprint(n%20), "ok"), record(at+time.Second, fmt.Sprint(n%20), "ok"))
	}
	r := judged(t, &Options{Rules: rulesOf(t, "record-key", "window=10m")}, records...)
	require.Equal(t, Verdicts{New: 480, Seen: 480}, r.Verdicts)
	require.EqualValues(t, 460, r.Delays.PastWindow)
	require.Empty(t, r.Warnings)

	r = judged(t, &Options{Rules: rulesOf(t, "record-key", "window=10m", "window_clock=ledger")}, records...)
	require.Equal(t, Verdicts{New: 20, Seen: 20, Drift: 920}, r.Verdicts)
	require.Equal(t, ledger.ReasonAfterWindow, r.Reasons[0].Code)
	require.EqualValues(t, 460, r.Reasons[0].Records)
	require.Contains(t, r.Reasons[0].Advice, "window_clock: record")
	require.NotContains(t, text(t, r), "catches them in a backlog")
}

func TestEachWindowOfAKeyIsKept(t *testing.T) {
	t.Parallel()
	at := func(partition int32, hours float64, value string) *kgo.Record {
		rec := record(time.Duration(hours*float64(time.Hour)), "k", value)
		rec.Partition = partition
		return rec
	}
	o := &Options{Rules: rulesOf(t, "record-key", "window=1h")}
	// Partition 1 is read last. Its first record is an earlier message, and the others are copies.
	require.Equal(t, Verdicts{New: 3, Seen: 3}, judged(t, o,
		at(0, 5, "a"), at(0, 9, "b"), at(1, 1, "c"), at(1, 1.5, "c"), at(1, 5.5, "a"), at(1, 8.5, "b")).Verdicts)
	require.Equal(t, Verdicts{New: 2}, judged(t, o, at(0, 5, "a"), at(0, 1, "a")).Verdicts, "an earlier message in the same partition")

	future, undated := at(0, 0, "a"), at(0, 0, "a")
	future.Timestamp, undated.Timestamp = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), time.UnixMilli(-1)
	require.Equal(t, Verdicts{New: 1, Seen: 1}, judged(t, o, future, undated).Verdicts, "both count as now")
}
