package cold_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// orderVersion is a version of one order in an envelope. Version 0 is the original, and a negative one an undeclared change.
func orderVersion(version, envelope int) rec {
	r := rec{
		key: "document:A/B/ORDERS/7//any@41", mode: "body", canon: fmt.Sprint(version), payload: fmt.Sprint(version, " in ", envelope),
		doc: ledger.Document{Kind: docalias.Original, Envelope: fmt.Sprint("edifact:A/B/", envelope)},
	}
	if version > 0 {
		r.doc.Kind, r.onDrift = docalias.Change, ledger.DriftDeclared
	}
	return r
}

// loop is what a partner sends after an order and its change.
type loop struct {
	name, last string // the verdict on its last record
	nth        func(n int) rec
}

var loops = []loop{
	{"the order", "SEEN", func(int) rec { return orderVersion(0, 0) }},
	{"the change", "DRIFT drift.repeated", func(int) rec { return orderVersion(1, 1) }},
	{"the order in new envelopes", "DRIFT drift.repeated", func(n int) rec { return orderVersion(0, n) }},
	{"the change in new envelopes", "DRIFT drift.repeated", func(n int) rec { return orderVersion(1, n) }},
	{"a copy in review", "DRIFT hash.body", func(int) rec { return orderVersion(-1, 2) }},
	{"a copy in review in new envelopes", "DRIFT drift.repeated", func(n int) rec { return orderVersion(-1, n) }},
	{"new changes", "DRIFT correction", func(n int) rec { return orderVersion(n, n) }},
	{"a change without its buyer", "DRIFT drift.repeated", func(n int) rec {
		r := orderVersion(2, n)
		r.key = ledger.WithoutIssuer(r.key)
		return r
	}},
	{"both in turn, observed", "DRIFT drift.reverted", func(n int) rec {
		r := orderVersion(n%2, n)
		r.observe = true
		return r
	}},
}

// prepare registers the order and its change in a new scope, and returns a function that sends the copies.
func (l loop) prepare(s *session, copies, chunk int) func() {
	scope, all := fmt.Sprint("t", s.d.Offset, ":as2"), []rec{orderVersion(0, 0), orderVersion(1, 1)}
	for n := range copies {
		all = append(all, l.nth(n+2))
	}
	for i := range all {
		all[i].scope, all[i].offset = scope, s.d.Offset+int64(i)
	}
	require.Equal(s.b, []string{"NEW", "DRIFT correction"}, s.run(all[:2]...))
	return func() {
		var verdicts []string
		for records := range slices.Chunk(all[2:], chunk) {
			verdicts = s.run(records...)
		}
		require.Equal(s.b, l.last, verdicts[len(verdicts)-1], l.name)
	}
}

//suite:full
func TestTenTimesTheCopiesReadTwelveTimesThePagesAtMost(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.withoutAutovacuum()
	b.exec(ignoredQueueSQL, 0, 1, 1000) // so that the indexes grow no deeper meanwhile
	s := b.session(1, 0)
	for _, l := range loops {
		few, many := b.pagesRead(l.prepare(s, 200, ledger.MaxKafkaChunk)), b.pagesRead(l.prepare(s, 2000, ledger.MaxKafkaChunk))
		t.Log(l.name, few, many)
		require.LessOrEqual(t, many, 12*few, l.name)
	}
}

// BenchmarkLoops reports the time of ten times the copies as a ratio: within one chunk, and in ten.
func BenchmarkLoops(b *testing.B) {
	for _, l := range loops {
		b.Run(l.name, func(b *testing.B) {
			s := setup(b).session(1, 0)
			l.prepare(s, 200, 100)() // plans the statements
			var took [3]float64
			cpuBefore := s.b.cpu()
			for b.Loop() {
				for i, copies := range []int{200, 2000, 20_000} {
					send := l.prepare(s, copies, ledger.MaxKafkaChunk)
					began := time.Now()
					send()
					took[i] += time.Since(began).Seconds()
				}
			}
			b.ReportMetric((s.b.cpu()-cpuBefore).Seconds()/float64(b.N), "server-cpu-s/op")
			b.ReportMetric(took[1]/float64(b.N), "s/2000")
			b.ReportMetric(took[1]/took[0], "2000:200")
			b.ReportMetric(took[2]/took[1], "20000:2000")
		})
	}
}
