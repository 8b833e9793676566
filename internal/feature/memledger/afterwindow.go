package memledger

import (
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/core/review"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// afterWindow is dedup_after_window for a record that its primary key has led to a row. It takes
// and returns ledger.Result.Drift.
func (m *Ledger) afterWindow(of *Row, r *ledger.Registration, code string) string {
	key := r.Keys[0].Key
	isProducerID := review.IsProducerID(key) && !strings.HasPrefix(key, msgkey.Debezium+":")
	if r.RecordClock || r.RecordTime.IsZero() || r.Document.Kind != "" || !isProducerID {
		return code
	}

	at := rules.WindowOf(r, m.Now).Start.UnixMilli()
	window := int64(of.seconds) * 1000
	payload := m.digestOf(versionOf(of, r, ""))
	isNear := func(other int64) bool { return max(at-other, other-at) < window }
	switch isPlain := code == "" || code == ledger.ReasonRepeated || code == ledger.ReasonDropped; {
	case code == ledger.ReasonCorrection:
	case !isPlain, at-of.start < window:
		return code
	case slices.ContainsFunc(m.decidedAt[payload], isNear):
		return ledger.ReasonRepeated
	default:
		code = ledger.ReasonAfterWindow
	}

	// Records come in the order of time within a partition, so the last few are enough.
	const kept = 8
	if times, known := m.decidedAt[payload]; known || len(m.decidedAt) < maxItems {
		m.decidedAt[payload] = append(times[max(len(times)-kept+1, 0):], at)
	}
	return code
}
