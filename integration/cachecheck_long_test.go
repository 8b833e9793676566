//go:build long

package integration

import (
	"fmt"
	"testing"
)

func TestCachePreventsDoublesThroughAliases(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2, Flows: `- {match: "acme:edifact", extractors: [header], aliases: [edifact]}`})
	f, restore := b.startForRestore(t, pg)
	send := func(primary string) (messages []message) {
		for i, m := range distinctOrders("a", 50) {
			messages = append(messages, withHeader(m, "dedup-key", fmt.Append(nil, primary, i)))
		}
		return messages
	}
	b.resendDuringRecovery(t, f, send("first"), send("second"), restore)
}

func TestCachePreventsDoublesAfterRestore(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2})
	f, restore := b.startForRestore(t, pg)
	b.resendDuringRecovery(t, f, distinctOrders("a", 50), distinctOrders("a", 50), restore)
	b.check(t)
}
