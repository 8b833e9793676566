//go:build tools

package integration

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

// TestFlowsLeadsWithTheTopics runs browser/topics.test.js, and then browser/flows.test.js.
func TestFlowsLeadsWithTheTopics(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{
		Hub: true, Topics: []string{"shop", "beta", "empty", "refunds", "stock"}, Partitions: 1, NoTopics: true,
		Flows: `- {match: "acme:refunds", window: 3d}`,
	}), true)
	o.edit(t, "topics:\n", fmt.Sprintf(`topics:
  ids:
    %s: {id: /id, window: 7d}
    %s: {id: dedup-key, window: 30d}
    %s: {id: "/no,record-key", tenant: "header:tenant-id", flow: payments, window: 12d}
    %s: {id: /id, tenant: "header:tenant-id", flow: refunds, window: 12d}
    %s: {id: /id, tenant: /shop, flow: stock}
`, o.raw[0], o.raw[1], o.raw[2], o.raw[3], o.raw[4]))
	tokens := writeTokens(t, "", tokenEntry("maria", "operator", `["*"]`, "[read, operate]"),
		tokenEntry("acme", "acme", "[acme]", "[read, operate]"), tokenEntry("two", "two", "[acme, beta]", "[read]"))
	o.f = o.start(t, 0, "DEDUP_HTTP_TOKENS_FILE="+tokens, "DEDUP_HTTP_SEARCH_TIMEOUT=1m")

	for _, key := range []string{"acme:orders", "gamma:orders", "no scope"} {
		o.sendPlain(t, o.raw[0], o.record(&message{Key: key, Value: []byte(`{"id":1}`)}))
	}
	o.sendPlain(t, o.raw[0], o.record(&message{Key: "globex:shop", Value: []byte(`{"no ID":1}`)}))
	o.sendPlain(t, o.raw[1], o.record(new(keyed("beta:orders", "1", []byte(`{}`)))))
	o.awaitSQL(t, `select sum(count) = 5 from dedup_hour`)
	o.awaitSQL(t, `select sum(w_offset) = 5 from dedup_position`)
	o.command(t, nil, "replay", "--topic", o.raw[0], "--since", "1h", "--id", "for-gamma", "--reason", "gamma lost its data")
	o.awaitSQL(t, `select exists (select from dedup_action where kind = 'replay')`)

	fixture := map[string]string{"server": o.f.url, "shop": o.raw[0], "beta": o.raw[1], "empty": o.raw[2], "refunds": o.raw[3], "stock": o.raw[4]}
	t.Run("topics", func(t *testing.T) { browse(t, "topics.test.js", fixture) })

	o.sendPlain(t, o.raw[3], o.record(new(withHeader(message{Value: []byte(`{"id":"RE/2027/42"}`)}, "tenant-id", []byte("acme")))))
	o.sendPlain(t, o.raw[4], o.record(&message{Value: []byte(`{"id":1,"shop":"acme"}`)}))
	o.sendPlain(t, o.raw[0], o.record(&message{Key: "acme:broken", Value: []byte(`{}`)}))
	// The oldest loop is the largest.
	for n, resends := range []int{30, 21, 21, 21, 21, 21} {
		var copies []*kgo.Record
		for range resends + 1 {
			m := message{Key: "acme:loops", Value: fmt.Appendf(nil, `{"id":"loop-%d"}`, n)}
			copies = append(copies, o.record(new(withHeader(m, topics.HeaderSourceService, []byte("billing")))))
		}
		o.sendPlain(t, o.raw[0], copies...)
	}
	o.awaitSQL(t, `select sum(count) = 149 from dedup_hour`)
	o.awaitSQL(t, `select sum(w_offset) = 149 from dedup_position`)
	t.Run("flows", func(t *testing.T) { browse(t, "flows.test.js", fixture) })
}
