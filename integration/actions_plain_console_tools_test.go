//go:build tools

package integration

import (
	"fmt"
	"testing"

	"dedupledger/integration/invariants"
)

// TestAHubWithoutEDIHasPlainWords runs browser/plain.test.js on a hub with the preset, but only JSON.
func TestAHubWithoutEDIHasPlainWords(t *testing.T) {
	t.Parallel()
	b := operate(t, newBundle(t, setup{Hub: true, Partitions: 1, NoTopics: true}), true).bundle
	f := b.start(t, 0)
	for n := range 6 {
		for attempt := range 2 {
			order := fmt.Appendf(nil, `{"order":%d,"total":120,"sentAt":"2026-11-02T09:30:0%dZ"}`, n, attempt)
			b.sendPlain(t, b.raw[0], b.record(new(invariants.Keyed("acme:orders", fmt.Sprint("order-", n), order))))
		}
	}
	b.awaitSQL(t, `select count(*) = 6 from dedup_sighting where state = 'open'`)

	browse(t, "plain.test.js", map[string]string{"server": f.url})
}
