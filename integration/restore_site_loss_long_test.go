//go:build long

package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A failback starts from empty topics on the first cluster.
func TestFailoverAndBackWithMirrorMaker(t *testing.T) {
	// Not parallel: three more JVMs must start in time.
	first := startBroker(t)
	second := startBroker(t)
	s := newTableHub(t, first)
	s.loseSite(second, 1)
	s.loseSite(first, 2)
}

// Two hubs share the mirror. One keeps its database, and the other has only an older backup.
func TestSiteLossWithMirrorMaker(t *testing.T) {
	// Not parallel: three more JVMs must start in time.
	source, target := startBroker(t), startBroker(t)
	current, restored := newSite(t, source), newSite(t, source)
	sites := []*site{current, restored}
	mirror := startMirrorMaker(t, source, target)
	before := map[*site][]string{}
	for _, s := range sites {
		s.openTransaction(t, s.clean[0], 0)(kgo.TryAbort) // must not be mirrored
		s.work()
		s.arrive("article;stock\n" + strings.Repeat("4711;12\n", 1<<18)) // 2 MB
		before[s] = s.consumed()
	}
	for _, s := range sites {
		s.awaitMirror(t, target, s.allTopics()...)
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

// followFailover runs the manual's commands.
func (s *site) followFailover(source, target string, olderBackup bool) {
	s.edit(s.t, source, target)
	s.brokers = []string{target}
	s.connect(s.t)
	s.command(s.t, nil, "topics", "ensure")

	var lines []string
	for _, command := range readPage(s.t, mirrorPage).blocks {
		if strings.HasPrefix(command.line, "dedup topics retire") {
			lines = append(lines, command.line)
		}
	}
	require.Len(s.t, lines, 2)
	retire := lines[0]
	withRecover := lines[1]
	said := s.follow(retire)
	if olderBackup {
		require.Equal(s.t, 1, said.code, said.stdout)
		require.Contains(s.t, said.stderr, "add --recover")
		retire = withRecover
		said = s.follow(retire)
	}
	if strings.Contains(said.stderr, "--assume aborted") { // the consumer has read only the new cluster
		said = s.follow(retire, "--assume", "aborted")
	}
	require.Zero(s.t, said.code, said.stderr)
	s.run()
}

// follow runs a line of the form: dedup topics retire FLAG… --reason 'WHY'.
func (s *site) follow(line string, more ...string) result {
	command, why, _ := strings.Cut(line, "'")
	args := strings.Fields(command)[1:]
	said := s.try(s.t, nil, slices.Concat(args, []string{strings.TrimSuffix(why, "'")}, more)...)
	s.t.Logf("%s %v\n%s%s", line, more, said.stdout, said.stderr)
	return said
}
