//go:build tools

package integration

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestFailoverWithMirrorMaker(t *testing.T) {
	// Not parallel: three more JVMs must start in time.
	newTableHub(t, startBroker(t)).loseSite(startBroker(t), 1)
}

// The mirror has the last batch file, but only the first of its parts and of their outputs.
func TestSiteLossWithTheCurrentDatabase(t *testing.T) {
	t.Parallel()
	s := newSite(t, "")
	s.work()
	s.arrive(orderBatch("B1", "B2", "B3"))
	want := s.consumed()
	s.f.term(t)
	s.mirrorByHand(func(records []*kgo.Record) []*kgo.Record {
		return slices.DeleteFunc(records, func(rec *kgo.Record) bool {
			ofLastFile := strings.Contains(string(rec.Value), "FB1")
			return ofLastFile && slices.Contains([]string{"2 of 3", "3 of 3"}, header(rec, "split-part"))
		})
	})

	early := s.launch(t, 0)
	s.awaitBlockedOrDrained(t, early, "predecessor")
	early.awaitLog(t, "these files may have been split already")
	early.term(t)
	raw, intake := s.toRetire()
	s.bundle.act(t, 1, "missing from this cluster's clean topic", nil, "topics", "retire", raw)
	said := s.bundle.act(t, 0, "and 1 are split", nil, "topics", "retire", raw, "--assume", "aborted")
	require.Contains(t, said, "and 0 are judged")
	s.bundle.act(t, 0, "retired", nil, "topics", "retire", intake)

	s.run()
	s.awaitFiltered()
	require.Equal(t, want, s.consumed())
	s.requireReviewIntact()
}

// The mirror is complete, but has copied the last records of each topic twice.
func TestSiteLossWithAnOlderBackup(t *testing.T) {
	t.Parallel()
	s := newSite(t, "")
	s.work()
	s.f.term(t)
	waiting := siteInvoice("WAITING", 1)
	want := append(s.consumed(), waiting)
	repeated := slices.Concat(lastOf(s.committedIn(t, s.raw[0]), 3), lastOf(s.committedIn(t, s.clean[0]), 3))
	require.NoError(t, s.put(t.Context(), waiting))
	s.mirrorByHand(func(records []*kgo.Record) []*kgo.Record { return append(records, repeated...) })
	s.loseDatabase()
	s.vacate(t)

	s.bundle.act(t, 1, "add --recover", nil, "topics", "retire", "--all", "--assume", "committed")
	s.bundle.act(t, 0, "would recover", nil, "topics", "retire", "--all", "--recover", "--dry-run")
	s.bundle.act(t, 0, "and 0 are judged", nil, "topics", "retire", "--all", "--recover")
	s.bundle.act(t, 0, "already done", nil, "topics", "retire", "--all", "--recover")
	require.Zero(t, s.sumOf(t, `select count(*) from dedup_gap`), "gaps")

	s.run()
	s.arrive(siteInvoice("BEFORE", 1), orderBatch("A2", "A3"), siteInvoice("RELEASED", 1), siteInvoice("RELEASED", 2))
	require.Equal(t, want, s.consumed())
	s.requireReviewIntact()

	// In a failback, the parts name their files by the offsets of two intake topics.
	s.f.term(t)
	s.mirrorByHand(func(records []*kgo.Record) []*kgo.Record { return records })
	said := s.bundle.act(t, 0, "and 0 are split", nil, "topics", "retire", "--all")
	require.Contains(t, said, "and 0 are judged")
}

func lastOf(records []*kgo.Record, n int) []*kgo.Record { return records[len(records)-n:] }

// The mirror has all of raw, but nothing of duplicates. A changed invoice must not be lost with it.
func TestSiteLossWithoutTheHeldCopy(t *testing.T) {
	t.Parallel()
	s := newSite(t, "")
	s.held = siteInvoice("HELD", 2)
	s.arrive(siteInvoice("HELD", 1), s.held, siteInvoice("LATER", 1))
	want := s.consumed()
	s.f.term(t)
	s.mirrorByHand(func(records []*kgo.Record) []*kgo.Record {
		return slices.DeleteFunc(records, func(rec *kgo.Record) bool { return rec.Topic == s.duplicates })
	})

	raw, _ := s.toRetire()
	s.bundle.act(t, 1, "it is the open item", nil, "topics", "retire", raw)
	s.bundle.act(t, 0, "2 are judged, 1 of them only because", nil, "topics", "retire", raw, "--judge-again")
	s.run()
	s.awaitFiltered()
	require.Equal(t, want, s.consumed())
	s.decide(0, "release", s.openItems()[0].Place)
	require.Equal(t, append(want, s.held), s.consumed())
}
