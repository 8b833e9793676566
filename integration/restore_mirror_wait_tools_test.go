//go:build tools

package integration

import (
	"context"
	"strings"
	"testing"
)

// The backup lacks what the second topic has delivered. Its resends come over the first.
func TestMirrorWaitsForEveryReplacedTopic(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Topics: []string{"as2", "sftp"}})
	b.filterOnce(t)
	restore := b.dump(t)
	f := b.start(t, 0, oneSession)
	b.produce(t, onSecondTopic(distinctOrders("a", 5))...)
	b.awaitOutputs(t)
	f.term(t)
	old := b.mirrorWithout(t, nothing)
	b.db = restore("restored")
	b.writeConfig(t, setup{})

	b.act(t, 0, "retired", nil, "topics", "retire", old)
	b.produce(t, distinctOrders("a", 5)...)
	f = b.launch(t, 0, oneSession)
	until(t, "the first topic is blocked or drained", func(ctx context.Context) (bool, error) {
		if _, body, _ := f.get(ctx, "/readyz"); strings.Count(body, `"reason":"predecessor"`) == len(b.raw) {
			return true, nil
		}
		return b.isDrained(ctx, t)
	})
	b.requireClean(t, 5)
	f.term(t)

	b.act(t, 1, "add --recover", nil, "topics", "retire", "--all")
	b.act(t, 0, "recovered 5 records", nil, "topics", "retire", "--all", "--recover")
	b.filterOnce(t)
	b.requireClean(t, 5)
}
