package cold_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// trafficShape describes the chunks of one benchmark.
type trafficShape struct {
	name            string
	records, scopes int64 // records per chunk
	resends         int64 // of ten records
	aliases         bool
	redelivered     bool // each chunk is registered twice; the time is the second's, the CPU is of both
}

func (t trafficShape) record(offset, key int64) rec {
	r := rec{
		offset: offset, scope: fmt.Sprintf("tenant%d:edifact", key%t.scopes), window: 30 * 24 * time.Hour,
		key: fmt.Sprintf("edifact:4012345000009:14/4098765000010:14/%012d", key), payload: fmt.Sprint(key),
	}
	if t.aliases {
		r.aliases = []string{fmt.Sprint("as2:", key)}
	}
	return r
}

// BenchmarkTrafficShapes registers one chunk per operation. Resends repeat one of the last 1,000 keys.
func BenchmarkTrafficShapes(b *testing.B) {
	for _, t := range []trafficShape{
		{name: "usual", scopes: 8, resends: 1},
		{name: "resends", scopes: 8, resends: 9},
		{name: "one-scope", scopes: 1, resends: 1},
		{name: "many-scopes", scopes: 10_000, resends: 1},
		{name: "aliases", scopes: 8, resends: 1, aliases: true},
		{name: "redelivery", scopes: 8, resends: 5, redelivered: true},
		{name: "redelivered-aliases", scopes: 8, resends: 5, aliases: true, redelivered: true},
	} {
		for _, t.records = range []int64{2, ledger.MaxChunk, ledger.MaxKafkaChunk} {
			b.Run(fmt.Sprintf("%s/%d", t.name, t.records), t.run)
		}
	}
}

func (t trafficShape) run(b *testing.B) {
	const recent = 1000
	bb := setup(b)
	s, keys := bb.session(1, 0), int64(0)
	register := func() time.Duration {
		records := make([]rec, t.records)
		for i := range records {
			if n := s.d.Offset + int64(i); keys >= recent && n%10 < t.resends {
				records[i] = t.record(n, keys-1-n*7919%recent)
			} else {
				records[i] = t.record(n, keys)
				keys++
			}
		}
		c := s.chunk(records...)
		start := time.Now()
		a, err := bb.l.Register(b.Context(), c)
		require.NoError(b, err)
		s.seq, s.d = a.Seqs[0], c.Advances[0].NewD
		if t.redelivered {
			c, start = s.chunk(records...), time.Now()
			a, err = bb.l.Register(b.Context(), c)
			require.NoError(b, err)
			s.seq = a.Seqs[0]
		}
		return time.Since(start)
	}
	for keys < max(recent, t.scopes) {
		register()
	}
	var took time.Duration
	before := bb.cpu()
	for b.Loop() {
		took += register()
	}
	records := float64(t.records) * float64(b.N)
	b.ReportMetric(float64(took.Microseconds())/records, "µs/record")
	b.ReportMetric(float64((bb.cpu()-before).Microseconds())/records, "server-cpu-µs/record")
}
