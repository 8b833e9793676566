package cold_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// Partitions recover in any order. An order said 20 and was corrected to 10 on another
// partition, so a change back to 20 must reach the consumer.
func TestDuplicatesRecoveredBeforeTheirOriginalCount(t *testing.T) {
	t.Parallel()
	for _, order := range [][]int{{0, 1}, {1, 0}} {
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			t.Parallel()
			b, first := setup(t), ago(time.Minute)
			sessions := []*session{b.session(1, 0), b.session(1, 1)}
			all := interchanges(ledger.DriftPass, 0, "1/A=20 1/A=20 2/A=20 3/A=10 4/A=20")
			output := func(p, i int, v ledger.Verdict, reason, matched string) ledger.RecoveredOutput {
				r := sessions[p].registration(all[i])
				o := outputOf(&r, &ledger.Entry{FirstSeenAt: first, ExpiresAt: first.Add(time.Hour)})
				o.Verdict, o.Reason, o.Matched, o.HashMode, o.CanonicalSHA256 = v, reason, matched, r.HashMode, r.CanonicalSHA256
				return o
			}
			outputs := [][]ledger.RecoveredOutput{
				{output(0, 0, ledger.New, "", "")},
				{output(1, 1, ledger.Seen, "", ""), output(1, 2, ledger.Seen, "", "document:A"), output(1, 3, ledger.Drift, "correction", "document:A")},
			}
			for range 2 { // a repeated batch changes nothing
				for _, p := range order {
					sessions[p].learn(4, 1, outputs[p]...)
				}
			}
			require.Equal(t, []string{"DRIFT correction"}, sessions[0].take().run(all[4]))
			require.Equal(t, "4 2", b.one(`select retry_count || ' ' || drift_count from dedup_ledger where alias_of is null`))
			require.Equal(t, "edifact:1", b.one(`select string_agg(distinct coalesce(row_key, key), ' ') from dedup_event`))
		})
	}
}
