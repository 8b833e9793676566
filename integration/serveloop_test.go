package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// resendInALoop sends one message 26 times and waits until the metrics show it.
func (f *filter) resendInALoop(t *testing.T) (key string) {
	t.Helper()
	key = "edifact:4098765000014:14/4012345000023:14/77001"
	for range 25 {
		f.check(t, "", "acme:edifact", key, shaOne)
	}
	f.check(t, "", "acme:edifact", key, shaTwo)
	for range 3 {
		require.Equal(t, "NEW", f.insist(t, "one attempt").verdict())
	}
	for status, want := range map[string]float64{"NEW": 1, "SEEN": 24, "DRIFT": 1} {
		f.awaitMetric(t, "dedup_scope_messages_total", []string{`tenant="acme"`, `flow="edifact"`, `status="` + status + `"`}, func(n float64) bool { return n == want })
	}
	f.awaitMetric(t, "dedup_messages_total", nil, func(n float64) bool { return n == 27 })
	f.awaitMetric(t, "dedup_retry_loop_keys", nil, func(n float64) bool { return n == 1 })
	return key
}

// With no filter anywhere, a caller's resends are counted, the log names the partner and
// the list names the key.
func TestServePartnerInALoop(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f := b.serve(t)
	key := f.resendInALoop(t)
	line := loopLines(f.text(t))
	require.Len(t, line, 1)
	require.Contains(t, line[0], "4098765000014")
	groups := f.asked(t, "/v1/sightings", "groupBy", "key", "minRepeats", "20")["groups"]
	require.Len(t, groups, 1)
	require.Contains(t, fmt.Sprint(groups), "key:"+key)
	t.Logf("%s%v", line[0], groups)
	f.term(t)
}
