//go:build tools

package integration

import (
	"fmt"
	"testing"
)

// TestFlowsLeadsWithTheTopics runs browser/topics.test.js.
func TestFlowsLeadsWithTheTopics(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Hub: true, Topics: []string{"shop", "beta", "empty"}, Partitions: 1, NoTopics: true}), true)
	o.edit(t, "topics:\n", fmt.Sprintf(`topics:
  ids:
    %s: {id: /id, window: 7d}
    %s: {id: dedup-key, window: 30d}
    %s: {id: "/no,record-key", tenant: "header:tenant-id", flow: payments, window: 12d}
`, o.raw[0], o.raw[1], o.raw[2]))
	tokens := writeTokens(t, "", tokenEntry("maria", "operator", `["*"]`, "[read]"), tokenEntry("acme", "acme", "[acme]", "[read]"))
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

	browse(t, "topics.test.js", map[string]string{"server": o.f.url, "shop": o.raw[0], "beta": o.raw[1], "empty": o.raw[2]})
}
