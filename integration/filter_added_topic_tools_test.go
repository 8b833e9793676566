//go:build tools

package integration

import (
	"testing"

	"dedupledger/internal/dev/devservices"
)

func TestANewTopicWithoutACLsStopsNoFilter(t *testing.T) {
	t.Parallel()
	b := restrictedBundle(t, setup{Partitions: 1})
	b.allow(t, devservices.UserFilter, b.filterRights()...)
	b.start(t, 0).term(t)
	topic := b.plainTopic(t, "orders", nil)
	f := b.configWith(t, "orders.yaml", "  - {match: 'shop:orders', extractors: [content]}\n", topic+": 'shop:orders'").launch(t, 0)
	f.awaitReadyBeside(t, `"missingRights"`)
	f.term(t)
}
