package integration

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
)

// Kafka's log cleaner runs every 15 seconds.
//
//suite:full
func TestCompactionRemovesAnUncommittedOriginal(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2, NoTopics: true})
	_, env := b.undecided(t, false)
	var settings []kadm.AlterConfig
	for name, value := range map[string]string{"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0"} {
		settings = append(settings, kadm.AlterConfig{Op: kadm.SetConfig, Name: name, Value: &value})
	}
	altered, err := b.admin.AlterTopicConfigs(t.Context(), settings, b.raw[0])
	require.NoError(t, err)
	require.NoError(t, altered[0].Err)

	b.produce(t, in0(order("acme:edifact", "1", 5)))
	until(t, "compaction removes the original", func(context.Context) (bool, error) {
		// The active segment is never compacted, and rolls only once the broker has applied segment.ms.
		b.produce(t, in0(keyed("acme:rest", "later", []byte("x"))))
		<-time.After(time.Second)
		return b.committedIn(t, b.raw[0])[0].Offset > 0, nil
	})
	b.command(t, env, "topics", "ensure", b.raw[0], "--scope", "gamma")
	b.awaitOutputAt(t, 0, 2, "NEW")
	require.Equal(t, "no_output 0-1", ask[string](t, b, `select string_agg(kind || ' ' || from_offset || '-' || to_offset, ', ') from dedup_gap`))
}
