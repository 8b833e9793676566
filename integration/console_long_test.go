//go:build long

package integration

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/invariants"
)

// reviewTraffic has 500 drifts of ten partners, a loop and 12 dead letters.
func reviewTraffic() (all []message) {
	from := func(partner, control, quantity int) message {
		m := order("acme:edifact", strconv.Itoa(control), quantity)
		m.Value = bytes.ReplaceAll(m.Value, []byte(invariants.EDISender), fmt.Appendf(nil, "40987650001%02d", partner))
		m.Time = time.Now().Add(time.Duration(control-81_000) * 10 * time.Second)
		return m
	}
	for i := range 12 {
		all = append(all, cutOrder("beta:edifact", strconv.Itoa(91_000+i)))
	}
	all = append(all, slices.Repeat([]message{from(7, 79_999, 1)}, 140)...)
	for i := range 500 {
		partner := i % 10 * (i % 7) % 10
		all = append(all, from(partner, 80_001+i, 5), from(partner, 80_001+i, 6+i%90))
	}
	return all
}

// TestConsoleAtWork runs browser/review.test.js against `dedup serve`, beside a filter that the
// browser test kills. DEDUP_TEST_SCREENSHOTS names a folder for pictures of every page.
func TestConsoleAtWork(t *testing.T) {
	t.Parallel()
	b := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true).bundle
	f := b.start(t, 0, expiresSoon()...)
	server := b.serve(t, "DEDUP_KAFKA_BROKERS="+b.entry())
	b.produce(t, reviewTraffic()...)
	b.awaitOutputs(t)

	fixture, err := json.Marshal(map[string]string{"server": server.url, "filterPid": strconv.Itoa(f.child.PID()), "serverPid": strconv.Itoa(server.child.PID())})
	require.NoError(t, err)
	browser := exec.CommandContext(t.Context(), "node", "--test-reporter=spec", "browser/review.test.js")
	browser.Env = append(os.Environ(), "FIXTURE="+string(fixture))
	out, err := browser.CombinedOutput()
	t.Logf("%s", out)
	require.NoError(t, err, "make test-tools installs Chromium and the npm packages")

	const decided = `select string_agg(right(s.key, 2) || ' ' || s.state, ', ' order by s.key collate "C") from (
		select right(s.key, 5) as key, s.state from dedup_sighting s join dedup_action a on a.id = s.action where a.reason = 'by keyboard') s`
	var want []byte
	for i := 1; i <= 20; i++ {
		want = fmt.Appendf(want, ", %02d %s", i, map[bool]string{true: "released", false: "dismissed"}[i%5 == 0])
	}
	require.Equal(t, string(want[2:]), ask[string](t, b, decided))
	clean, err := invariants.ReadCommitted(t.Context(), b.brokers, b.admin, b.clean[0])
	require.NoError(t, err)
	require.Len(t, clean, 501+4, "the first copies and the releases")
}
