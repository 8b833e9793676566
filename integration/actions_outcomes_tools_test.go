//go:build tools

package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/invariants"
)

// A partner sends 20 orders and 63 changes, each once. 25 of the changes are for one order.
func TestOrderChangesAreNoDuplicates(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	o.f = o.start(t, 0, "DEDUP_PRESET=hub")
	var day []message
	send := func(body string, args ...any) {
		value := fmt.Appendf(nil, "UNB+UNOC:3+NORDWIND:14+ACME:14+261129:0930+%d'UNH+1+%sUNZ+1+%[1]d'", 1001+len(day), fmt.Sprintf(body, args...))
		day = append(day, message{Partition: invariants.ByKey, Key: "acme:as2", Value: value})
	}
	for n := range 20 {
		send("ORDERS:D:96A:UN'BGM+220+PO-%d+9'DTM+137:20261129:102'LIN+1++A'QTY+21:5'LIN+2++B'QTY+21:6'LIN+3++C'QTY+21:7'UNS+S'UNT+11+1'", 4700+n)
	}
	for n := range 63 {
		send("ORDCHG:D:96A:UN'BGM+230+CH-%d+9'DTM+137:20261129:102'RFF+ON:PO-%d'LIN+2+3+B'QTY+21:%d'UNS+S'UNT+8+1'", 900+n, 4700+max(0, n-23)/2, 10+n)
	}
	o.feed(t, day...)

	say := func(args ...string) string { return o.command(t, []string{"DEDUP_SERVER=" + o.f.url}, args...) }
	require.Regexp(t, `(?s)83 delivered \(63 new versions\), 0 resent.*clean 83:`, say("report", "--tenant", "acme", "--by", "month"))
	require.Contains(t, say("status"), "83 delivered")
	require.Regexp(t, `^New version`, say("explain", o.rawPlaceOf(82)))
	require.Contains(t, say("search", "CH-962", "--copies", "--thorough"), o.rawPlaceOf(82), "by its own number")
	evidence := say("explain", o.rawPlaceOf(82), "-o", "html")
	require.Contains(t, evidence, "3 times: 3 delivered")
	require.NotContains(t, evidence, `class="removed"`)
	o.f.awaitMetric(t, "dedup_outcomes_total", []string{`outcome="new version"`}, func(n float64) bool { return n == 63 })
	browse(t, "outcomes.test.js", map[string]string{"server": o.f.url, "change": o.rawPlaceOf(81)})
}
