package integration

import (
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
