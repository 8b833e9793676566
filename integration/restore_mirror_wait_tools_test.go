//go:build tools

package integration

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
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
	b.requireAPIWaitsFor(t, b.raw[1])
	f.term(t)

	b.act(t, 1, "add --recover", nil, "topics", "retire", "--all")
	b.act(t, 0, "recovered 5 records", nil, "topics", "retire", "--all", "--recover")
	b.filterOnce(t)
	b.requireClean(t, 5)
}

// requireAPIWaitsFor adds an unconfigured topic, whose mark shows that the filter has checked them all.
func (b *bundle) requireAPIWaitsFor(t *testing.T, topic string) {
	t.Helper()
	b.asOwner(t, `
		insert into dedup_position (topic_id, partition, topic, group_name, claim, timeline, seq,
		                            d_epoch, d_offset, w_epoch, w_offset, outputs, updated_at)
		values (gen_random_uuid(), 0, 'unconfigured', $1, gen_random_uuid(), dedup_timeline(), 0, 0, 0, 0, 0, '{}', now())`, b.group)
	b.awaitSQL(t, `select count(*) = 0 from dedup_filtered_positions() where topic = 'unconfigured'`)
	require.EqualValues(t, 1, b.sumOf(t, `select count(*) from dedup_filtered_positions() where topic = $1`, topic))
}
