//go:build tools

package integration

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config/rollout"
)

// TestPagesSayWhatHappened runs browser/pages.test.js.
func TestPagesSayWhatHappened(t *testing.T) {
	t.Parallel()
	flows := readsX12 + "\n" + `- {match: "acme:events", extractors: [ce]}`
	o := operate(t, newBundle(t, setup{Topics: []string{"as2", "shop"}, Partitions: 1, NoTopics: true, Flows: flows}), true)
	o.f = o.start(t, 0)
	dead := o.feedDead(t, order("acme:strict", "1", 5))[0]
	o.changeRules(t, readsX12[2:], readsEDIFACT[2:])
	o.resent(t, "redrive", dead.String())

	o.edit(t, "topics:\n", "topics:\n  ids: {"+o.raw[1]+": dedup-key}\n")
	o.command(t, nil, "config", "activate", "--reason", "test")
	checks, err := o.f.post(t.Context(), "/v1/doctor", "", nil)
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(checks.body), "is active")
	require.NotContains(t, fmt.Sprint(checks.body), rollout.UnusedRepair)

	event := message{Key: "acme:events", Value: []byte(`{"specversion":"1.0","type":"placed","source":"shop","id":"evt-1"}`)}
	event = withHeader(event, "content-type", []byte("application/cloudevents+json"))
	for _, m := range []message{keyed("acme:orders", "Bestellung Müller/7", []byte("1")), keyed("acme:orders", "Bestellung Müller/7/b", []byte("2")), event, event} {
		o.sendPlain(t, o.raw[0], o.record(&m))
	}
	o.sendPlain(t, o.raw[1], o.record(&message{Key: "acme:orders", Value: []byte(`{"total":5}`)}))
	o.awaitSQL(t, `select count(*) = 2 from dedup_event where status = 'SEEN' or state = 'open'`)
	require.Contains(t, strings.ToLower(o.command(t, []string{"DEDUP_SERVER=" + o.f.url}, "explain", "acme:events", "evt-1")), "ce:shop/evt-1")

	browse(t, "pages.test.js", map[string]string{"server": o.f.url, "topic": o.raw[0], "redriven": dead.String()})
}
