//go:build tools

package integration

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
	"dedupledger/internal/dev/devservices"
)

// mirrorOnOneBroker completes the documented MirrorMaker settings.
const mirrorOnOneBroker = `
clusters = old, new
old.bootstrap.servers = %s
new.bootstrap.servers = %s
old->new.enabled = true
old->new.topics = .*(%s).*
old->new.offset-syncs.topic.location = target
emit.heartbeats.enabled = false
emit.checkpoints.enabled = false
sync.topic.acls.enabled = false
plugin.discovery = service_load
replication.factor = 1
checkpoints.topic.replication.factor = 1
heartbeats.topic.replication.factor = 1
offset-syncs.topic.replication.factor = 1
offset.storage.replication.factor = 1
status.storage.replication.factor = 1
config.storage.replication.factor = 1
offset.storage.partitions = 1
status.storage.partitions = 1
`

func documentedMirrorSettings(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../docs/operator/restore-and-fail-over.md")
	require.NoError(t, err)
	_, rest, found := strings.Cut(string(page), "```properties\n")
	require.True(t, found)
	settings, _, _ := strings.Cut(rest, "```")
	return settings
}

func TestFailoverWithMirrorMaker(t *testing.T) {
	// Not parallel: two more JVMs must start in time.
	target, err := shared.services.StartKafka(t.Context(), devservices.KafkaOptions{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, target.Close()) })
	sources := []*bundle{newBundle(t, setup{Partitions: 2}), newBundle(t, setup{Partitions: 2})}
	settings := fmt.Sprintf(mirrorOnOneBroker, strings.Join(sources[0].brokers, ","), target.Addr(), sources[0].id+"|"+sources[1].id)
	mirror, err := shared.services.StartMirrorMaker(documentedMirrorSettings(t)+settings, "new")
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, mirror.Kill())
		if t.Failed() {
			t.Log(mirror.Log())
		}
	})
	var old []string
	for _, b := range sources {
		b.openTransaction(t, b.clean[0], 0)(kgo.TryAbort) // must not be mirrored
		old = append(old, b.crashWithUnknownOutcome(t))
	}
	for _, b := range sources {
		want, source := len(b.committedIn(t, b.raw[0], b.clean[0])), b.admin
		t.Cleanup(func() { b.admin = source }) // to delete the source topics
		b.brokers, b.restricted = []string{target.Addr()}, ""
		b.connect(t)
		b.writeConfig(t, setup{})
		until(t, "the mirror has caught up", func(ctx context.Context) (bool, error) {
			records, err := invariants.ReadCommitted(ctx, b.brokers, b.admin, b.raw[0], b.clean[0])
			return len(records) >= want, err
		})
	}
	require.NoError(t, mirror.Kill())
	for i, b := range sources {
		b.ensureTopics(t)
		b.failOver(t, old[i], i == 0)
	}
}
