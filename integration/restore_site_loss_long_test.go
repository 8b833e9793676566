//go:build long

package integration

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
	"dedupledger/internal/dev/devservices"
)

const mirrorPage = "operator/fail-over-to-a-mirror"

// mirrorOnOneBroker adds to the manual's settings what a cluster of one broker needs.
const mirrorOnOneBroker = `
plugin.discovery = service_load
checkpoints.topic.replication.factor = 1
heartbeats.topic.replication.factor = 1
offset-syncs.topic.replication.factor = 1
offset.storage.replication.factor = 1
status.storage.replication.factor = 1
config.storage.replication.factor = 1
offset.storage.partitions = 1
status.storage.partitions = 1
`

// documentedMirrorSettings returns the manual's file with the addresses and the operator topics of the test.
func documentedMirrorSettings(t *testing.T, source, target string) string {
	t.Helper()
	page, err := os.ReadFile("../docs/" + mirrorPage + ".md")
	require.NoError(t, err)
	_, rest, found := strings.Cut(string(page), "```properties\n")
	require.True(t, found)
	settings, _, _ := strings.Cut(rest, "```")
	here := strings.NewReplacer("kafka-old:9092", source, "kafka-new:9092", target, "dedup-operator", "operator.*", "factor = 3", "factor = 1")
	return here.Replace(settings) + mirrorOnOneBroker
}

func startBroker(t *testing.T) string {
	t.Helper()
	broker, err := shared.services.StartKafka(t.Context(), devservices.KafkaOptions{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, broker.Close()) })
	return broker.Addr()
}

// Two hubs share the mirror. One keeps its database, and the other has only an older backup.
func TestSiteLossWithMirrorMaker(t *testing.T) {
	// Not parallel: three more JVMs must start in time.
	source, target := startBroker(t), startBroker(t)
	current, restored := newSite(t, source), newSite(t, source)
	sites := []*site{current, restored}
	mirror, err := shared.services.StartMirrorMaker(documentedMirrorSettings(t, source, target), "new")
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, mirror.Kill())
		if t.Failed() {
			t.Log(mirror.Log())
		}
	})
	before := map[*site][]string{}
	for _, s := range sites {
		s.openTransaction(t, s.clean[0], 0)(kgo.TryAbort) // must not be mirrored
		s.work()
		s.arrive("article;stock\n" + strings.Repeat("4711;12\n", 1<<18)) // 2 MB
		before[s] = s.consumed()
	}
	for _, s := range sites {
		s.awaitMirror(target)
	}

	// The site is lost under traffic, so each topic's mirror ends somewhere else.
	var last []string
	for i := range 60 {
		last = append(last, siteInvoice(fmt.Sprint("LAST", i), 1))
		for _, s := range sites {
			require.NoError(t, s.put(t.Context(), last[i]))
		}
		if i%10 == 9 {
			current.awaitFiltered()
		}
		if i == 35 {
			require.NoError(t, mirror.Kill())
		}
	}
	for _, s := range sites {
		s.f.kill(t)
	}
	restored.loseDatabase()

	for _, s := range sites {
		s.followFailover(source, target, s == restored)
		s.arrive(last...) // the gateway sends its last files again
		require.Equal(t, slices.Concat(before[s], last), s.consumed())
		s.requireReviewIntact()
	}
}

// awaitMirror waits until the target has as many records of the site as the source.
func (s *site) awaitMirror(target string) {
	want := len(s.committedIn(s.t, s.allTopics()...))
	there := &bundle{brokers: []string{target}}
	there.connect(s.t)
	until(s.t, "the mirror has caught up", func(ctx context.Context) (bool, error) {
		records, err := invariants.ReadCommitted(ctx, there.brokers, there.admin, s.allTopics()...)
		return err == nil && len(records) >= want, nil // the topics may not exist yet
	})
}

// followFailover runs the manual's commands with the topics that doctor names.
func (s *site) followFailover(source, target string, olderBackup bool) {
	s.edit(s.t, source, target)
	s.brokers = []string{target}
	s.connect(s.t)
	s.command(s.t, nil, "topics", "ensure")
	raw, intake := s.toRetire()

	var lines []string
	for _, command := range readPage(s.t, mirrorPage).blocks {
		if strings.HasPrefix(command.line, "dedup topics retire") {
			lines = append(lines, command.line)
		}
	}
	require.Len(s.t, lines, 3)
	retireRaw, retireIntake, withRecover := lines[0], lines[1], lines[2]
	said := s.follow(retireRaw, raw)
	if olderBackup {
		require.Equal(s.t, 1, said.code, said.stdout)
		require.Contains(s.t, said.stderr, "add --recover")
		retireRaw, said = withRecover, s.follow(withRecover, raw)
	}
	if strings.Contains(said.stderr, "--assume aborted") { // the consumer has read only the new cluster
		said = s.follow(retireRaw, raw, "--assume", "aborted")
	}
	require.Zero(s.t, said.code, said.stderr)
	require.Zero(s.t, s.follow(retireIntake, intake).code)
	s.run()
}

// follow runs a line of the form: dedup topics retire TOPIC@ID FLAG… --reason 'WHY'.
func (s *site) follow(line, topic string, more ...string) result {
	command, why, _ := strings.Cut(line, "'")
	args := strings.Fields(command)[1:]
	args[2] = topic
	said := s.try(s.t, nil, slices.Concat(args, []string{strings.TrimSuffix(why, "'")}, more)...)
	s.t.Logf("%s %v\n%s%s", line, more, said.stdout, said.stderr)
	return said
}
