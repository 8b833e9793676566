package cold_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/ledgerdb"
	"dedupledger/ledger"
)

const (
	floodedMessages = 20_000
	floodedCopies   = 9 // of each message
	floodedFlow     = "beta:as2"
)

// flood is a ledger that packs and one that does not, after the same flood of resends.
type flood struct {
	packed, rows *storedForm
	originals    []ledger.Registration
}

func newFlood(b *testing.B, at time.Time) *flood {
	f := &flood{packed: newStoredForm(b, at), rows: newStoredForm(b, at)}
	f.rows.exec(ledgerdb.NeverPackSQL)
	traffic := newResendTraffic(1)
	traffic.now = at

	for first := 0; first < floodedMessages; first += ledger.MaxKafkaChunk {
		chunk := traffic.messages(flowOf(floodedFlow), first, ledger.MaxKafkaChunk)
		f.originals = append(f.originals, chunk...)
		for range 1 + floodedCopies {
			f.packed.register(chunk)
			f.rows.register(chunk)
			chunk = traffic.copiesOf(chunk)
		}
	}
	f.packed.exec(`analyze`)
	f.rows.exec(`analyze`)
	return f
}

// compare takes turns between the two forms, and reports their times for one call.
func (f *flood) compare(b *testing.B, do func(form *storedForm, original *ledger.Registration)) {
	took := map[*storedForm]time.Duration{}
	for n := 0; b.Loop(); n++ {
		for _, form := range []*storedForm{f.packed, f.rows} {
			began := time.Now()
			do(form, &f.originals[n*37%len(f.originals)])
			took[form] += time.Since(began)
		}
	}

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(took[f.packed].Seconds()*1000/float64(b.N), "packed-ms")
	b.ReportMetric(took[f.rows].Seconds()*1000/float64(b.N), "rows-ms")
	b.ReportMetric(float64(took[f.packed])/float64(took[f.rows]), "packed/rows")
}

// BenchmarkPackedSearch finds a message and its copies, as `dedup search` does.
func BenchmarkPackedSearch(b *testing.B) {
	f := newFlood(b, time.Now())
	search := func(form *storedForm, q *ledger.RegistrationsQuery) {
		q.Tenants = tenants{"beta"}
		found, err := form.l.Registrations(b.Context(), q)
		require.NoError(b, err)
		require.Len(b, found.Items, 1)

		copies, err := form.l.RecordEvents(b.Context(), &ledger.RecordEventsQuery{
			Tenants: q.Tenants, Scope: q.Scope, Key: q.Key, PayloadSHA256: q.PayloadSHA256,
		})
		require.NoError(b, err)
		require.Len(b, copies.Items, floodedCopies)
	}

	b.Run("payload", func(b *testing.B) {
		f.compare(b, func(form *storedForm, r *ledger.Registration) {
			search(form, &ledger.RegistrationsQuery{PayloadSHA256: &r.PayloadSHA256})
		})
	})
	b.Run("key", func(b *testing.B) {
		f.compare(b, func(form *storedForm, r *ledger.Registration) {
			search(form, &ledger.RegistrationsQuery{Scope: r.Keys[0].Scope, Key: r.Keys[0].Key})
		})
	})
}

// BenchmarkPackedPurge deletes the whole flood, so it needs -benchtime 1x.
func BenchmarkPackedPurge(b *testing.B) {
	now := time.Now()
	f := newFlood(b, now.Add(-3*shortWindow))
	f.compare(b, func(form *storedForm, _ *ledger.Registration) {
		form.exec(`update dedup_position set w_epoch = d_epoch, w_offset = d_offset`)
		form.exec(`update test_clock set at = $1`, now)
		deleted := form.purgeFlows(map[string]int64{floodedFlow: 60}, now)
		require.EqualValues(b, floodedMessages*floodedCopies, deleted.Events)
	})
}
