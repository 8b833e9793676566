//go:build long

package integration

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/try"
)

func TestLagChangesNoVerdictUnderTheRecordClock(t *testing.T) {
	t.Parallel()
	since := time.Now().Add(-30 * time.Hour).Truncate(time.Second) // within the topics' retention
	sendDay := func(b *bundle, afterHour func(hour int)) {
		for hour := range 24 {
			b.copyIn(t, b.hourlyReports(since, hour), false)
			afterHour(hour)
		}
	}
	live := newBundle(t, setup{Partitions: 3, Flows: recordClockRule})
	f := live.start(t, 0, oneSession)
	sendDay(live, func(hour int) {
		f.awaitMetric(t, "dedup_messages_total", nil, func(n float64) bool { return int(n) == 22*(hour+1) })
	})
	live.requireClean(t, 480)
	want := live.verdictsByAddress(t)
	require.NotContains(t, f.text(t), "verdicts may differ")

	backlog := newBundle(t, setup{Partitions: 3, Flows: recordClockRule})
	sendDay(backlog, func(int) {})
	var tried try.Report
	require.NoError(t, json.Unmarshal([]byte(backlog.command(t, nil, "try", backlog.raw[0], "-o", "json")), &tried))
	require.Equal(t, try.Verdicts{New: 480, Seen: 48}, tried.Verdicts)
	backlog.start(t, 0)
	backlog.awaitDrained(t)
	require.Equal(t, want, backlog.verdictsByAddress(t))
	require.Regexp(t, `ok +deep`, backlog.try(t, nil, "doctor", "--deep").stdout)

	killed := newBundle(t, setup{Partitions: 3, Flows: recordClockRule})
	sendDay(killed, func(int) {})
	for _, decided := range []int64{1, 150, 300} {
		f := killed.launch(t, 0, oneSession, "DEDUP_PROCESSOR_BATCH_RECORDS=10")
		killed.awaitSQL(t, fmt.Sprintf(`select coalesce(sum(d_offset), 0) >= %d from dedup_position`, decided))
		f.kill(t)
	}
	killed.start(t, 0, oneSession)
	killed.awaitDrained(t)
	require.Equal(t, want, killed.verdictsByAddress(t))
}
