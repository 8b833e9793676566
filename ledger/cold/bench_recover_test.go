package cold_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// Each of the 14 closed months gets 5,000 invoices, and the events of 500 resends.
const earlierMonthsSQL = `
with months as (select m, date_trunc('month', now(), 'UTC') - make_interval(months => m, days => -10) as at from generate_series(1, 14) m),
invoices as (
    select at, i, 'tenant' || i % 8 || ':_documents' as scope, format('document:A%s/B/INVOIC/%s-%s//any@41', i % 8, m, i) as key
    from months, generate_series(1, 5000) i
), events as (
    insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, scope, flow, key, status, payload_sha256)
    select at, at, 3, scope, 'as2', key, 'SEEN', sha256(key::bytea) from invoices where i % 10 = 0
)
insert into dedup_ledger (h, scope, key, first_seen_at, last_seen_at, expires_at, origin_gate, payload_sha256, hash_mode, flow)
select dedup_digest(scope, key), scope, key, at, at, at + interval '180 days', 3, sha256(key::bytea), 'raw', 'as2' from invoices`

// withFifteenMonths returns a ledger whose closed months have their rows and indexes.
func withFifteenMonths(b *testing.B) *bundle {
	bb := setup(b)
	bb.exec(`select dedup_month(now() - make_interval(months => m)) from generate_series(1, 14) m`)
	bb.exec(earlierMonthsSQL)
	_, err := cold.Ensure(b.Context(), cold.Config{URL: bb.url("")}, cold.Upkeep{Ahead: 3})
	require.NoError(b, err)
	bb.exec(`analyze`)
	return bb
}

// invoices returns records from an offset on, of which every tenth repeats an earlier invoice.
func invoices(from int64, n int) []rec {
	records := make([]rec, n)
	for i := range records {
		offset := from + int64(i)
		number := offset
		if offset%10 == 9 {
			number = max(0, offset-999)
		}
		records[i] = rec{
			offset: offset, scope: fmt.Sprintf("tenant%d:_documents", number%benchScopes), window: 180 * 24 * time.Hour,
			key:     fmt.Sprintf("document:A%d/B/INVOIC/%d//any@41", number%benchScopes, number),
			payload: fmt.Sprint(number), mode: "body", canon: fmt.Sprint(number),
			doc: ledger.Document{Kind: docalias.Original, Envelope: fmt.Sprint("edifact:A/B/", offset)},
		}
	}
	return records
}

// outputsOf returns what a recovery would read about registered records.
func (s *session) outputsOf(records []rec, answer *ledger.Answer) (outputs []ledger.RecoveredOutput) {
	for i, record := range records {
		reg, result := s.registration(record), &answer.Results[i]
		o := outputOf(&reg, &result.Entry)
		o.Verdict, o.Reason = ledger.JudgeResult(&reg, result)
		o.Document, o.Bytes, o.SourceService = reg.Document, reg.Bytes, reg.SourceService
		if o.Verdict == ledger.New {
			o.HashMode, o.CanonicalSHA256 = reg.HashMode, reg.CanonicalSHA256
		}
		outputs = append(outputs, o)
	}
	return outputs
}

// BenchmarkRecovery registers a chunk of invoices in one ledger, and recovers it into another. It compares PostgreSQL's CPU.
func BenchmarkRecovery(b *testing.B) {
	filtered, recovered := withFifteenMonths(b), withFifteenMonths(b)
	filter, recovery := filtered.session(1, 0), recovered.session(1, 0)
	filterBefore, recoveryBefore := filtered.cpu(), recovered.cpu()

	for b.Loop() {
		records := invoices(filter.d.Offset, ledger.MaxKafkaChunk)
		outputs := filter.outputsOf(records, filter.register(records...))
		for batch := range slices.Chunk(outputs, ledger.MaxChunk) {
			recovery.learn(batch[len(batch)-1].Origin.Offset+1, 0, batch...)
		}
	}

	filtering := float64((filtered.cpu() - filterBefore).Microseconds())
	recovering := float64((recovered.cpu() - recoveryBefore).Microseconds())
	b.ReportMetric(filtering/float64(filter.d.Offset), "filter-cpu-µs/record")
	b.ReportMetric(recovering/float64(filter.d.Offset), "recovery-cpu-µs/record")
	b.ReportMetric(recovering/filtering, "recovery/filter")

	const totals = `select (count(*), sum(retry_count), (select count(*) from dedup_event)) from dedup_ledger`
	require.Equal(b, filtered.one(totals), recovered.one(totals))
}
