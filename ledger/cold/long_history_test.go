package cold_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// rejectAndResend gives an order a history, and returns the steps whose cost may depend on it.
func rejectAndResend(b *bundle, rounds int) map[string]func() {
	s := b.session(1, 0)
	last, held := orderVersion(0, 0), orderVersion(-1, 1)
	held.offset = 1
	s.run(last, held)

	round := func() {
		reg := s.registration(last)
		_, err := cold.ActionStore{Ledger: b.l}.GiveBack(b.Context(), &state.Rejection{Tenant: "t1", Key: last.key, ID: reg.Origin.ID(), Actor: "erp", Reason: "closed period"})
		require.NoError(b, err)
		last.offset = s.d.Offset
		require.Equal(b, []string{"DRIFT correction"}, s.run(last))
	}
	for range rounds {
		round()
	}

	request := s.releaseOf(held, "")
	request.Document.Kind = held.doc.Kind
	release := func() {
		found, err := cold.ActionStore{Ledger: b.l}.Held(b.Context(), request, state.StepLook)
		require.NoError(b, err)
		require.Equal(b, "later", found.How)
	}
	release() // plans the statements
	return map[string]func(){"round": round, "release": release}
}

// importRenumbered imports one order under many control numbers.
func importRenumbered(b *bundle, copies int) {
	s, at := &session{b: b}, time.Now().Add(-time.Minute)
	var files []ledger.Registration
	for n := range copies {
		order := orderVersion(0, n)
		order.scope, order.time = "t"+strconv.Itoa(copies)+":as2", at
		file := s.registration(order)
		file.Origin = ledger.Origin{Ingress: ledger.IngressImport, Client: "old/", Attempt: strconv.Itoa(n), Offset: int64(n)}
		files = append(files, file)
	}
	for some := range slices.Chunk(files, ledger.MaxKafkaChunk) {
		b.importFiles(some...)
	}
}

//suite:full
func TestTenTimesTheRejectionsReadTwelveTimesThePagesAtMost(t *testing.T) {
	t.Parallel()
	few, many := setup(t), setup(t)
	few.withoutAutovacuum()
	many.withoutAutovacuum()
	short, long := rejectAndResend(few, 10), rejectAndResend(many, 100)
	for step := range short {
		require.LessOrEqual(t, many.pagesRead(long[step]), 12*few.pagesRead(short[step]), step)
	}
}

// BenchmarkLongHistory reports the server's CPU time for ten times the history as a ratio.
func BenchmarkLongHistory(b *testing.B) {
	seconds := func(on *bundle, times int, do func()) float64 {
		before := on.cpu()
		for range times {
			do()
		}
		return (on.cpu() - before).Seconds() / float64(times)
	}
	report := func(b *testing.B, name string, few, many float64) {
		b.Helper()
		b.ReportMetric(many, name+"-cpu-s")
		b.ReportMetric(many/few, name+"-ratio")
	}

	b.Run("1000 rejections", func(b *testing.B) {
		few, many := setup(b), setup(b)
		short, long := rejectAndResend(few, 100), rejectAndResend(many, 1000)
		for b.Loop() {
			for _, step := range []string{"release", "round"} {
				report(b, step, seconds(few, 10, short[step]), seconds(many, 10, long[step]))
			}
		}
	})
	b.Run("4000 imported copies", func(b *testing.B) {
		for b.Loop() {
			on := setup(b)
			importRenumbered(on, 10) // plans the statements
			report(b, "import", seconds(on, 1, func() { importRenumbered(on, 400) }), seconds(on, 1, func() { importRenumbered(on, 4000) }))
		}
	})
}
