//go:build long

package integration

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/ledgerdb"
)

func loopLines(log string) (lines []string) {
	for line := range strings.Lines(log) {
		if regexp.MustCompile(`resends? in a loop|resent in a loop`).MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// TestPartnerInALoop: a partner that gets no receipt sends one message again and
// again. One of the processes shows it and says once who it is, also when another
// looks after it; what was resent a few times is no loop.
func TestPartnerInALoop(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f := b.start(t, 0)
	const again = 24
	for range 1 + again {
		b.produce(t, order("acme:edifact", "77001", 5))
	}
	for range 5 {
		b.produce(t, order("beta:edifact", "1", 5))
	}
	b.produce(t, cutOrder("beta:edifact", "2"), order("acme:edifact", "77001", 6))
	b.check(t)
	is := func(want float64) func(float64) bool { return func(n float64) bool { return n == want } }
	f.awaitMetric(t, "dedup_retry_loop_keys", []string{`tenant="acme"`, `flow="edifact"`}, is(1))
	f.awaitMetric(t, "dedup_retry_loop_keys", nil, is(1))
	f.awaitMetric(t, "dedup_open_items", []string{`tenant="acme"`, `kind="drift"`}, is(1))
	f.awaitMetric(t, "dedup_open_items", []string{`tenant="beta"`, `kind="invalid"`}, is(1))

	line := loopLines(f.text(t))
	require.Len(t, line, 1)
	require.Regexp(t, `level=WARN .* scope=acme:edifact flow=edifact partner=\S+ repeats_in_an_hour=2[0-5] interval=\S+s`, line[0])
	require.NotContains(t, line[0], "77001", "not which message it was")

	// The next process goes on where the last one was.
	other := b.start(t, 1)
	f.term(t)
	other.awaitMetric(t, "dedup_retry_loop_keys", nil, is(1))
	require.Empty(t, loopLines(other.text(t)))
	b.asOwner(t, `select dedup_month(now() - interval '2 hours')`)
	b.asOwner(t, ledgerdb.UnpackSQL)
	b.asOwner(t, `update dedup_sighting set state = 'dismissed', seen_at = seen_at - interval '2 hours'`)
	b.asOwner(t, `update dedup_ledger set last_seen_at = last_seen_at - interval '2 hours', first_seen_at = first_seen_at - interval '2 hours'`)
	other.awaitMetric(t, "dedup_retry_loop_keys", nil, is(0))
	other.awaitMetric(t, "dedup_open_items", nil, is(0))
	other.awaitLog(t, "a retry loop has ended")
	other.term(t)
}
