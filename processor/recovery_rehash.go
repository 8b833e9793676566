package processor

import (
	"cmp"
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// DatedKeyer is a Keyer that hashes the copies of older rows as it did then.
type DatedKeyer interface {
	Keyer
	KeyAt(firstSeen time.Time, s topics.Scope, value []byte, header func(name string, back int) ([]byte, bool)) ledger.Keyed
}

type keyerAt struct {
	DatedKeyer
	firstSeen time.Time
}

func (k keyerAt) Key(s topics.Scope, value []byte, header func(string, int) ([]byte, bool)) ledger.Keyed {
	return k.KeyAt(k.firstSeen, s, value, header)
}

// rehasher computes the canonical hashes of recovered outputs, which no header has.
// Without them, every equivalent resend would be reviewed.
type rehasher struct {
	decoder decoder
	fixed   bool
	err     error // the first *schemaError; it fails the recovery
}

// fill sets the canonical hash of an output. Outputs keep the raw record's key, value and headers.
func (h *rehasher) fill(ctx context.Context, to *ledger.RecoveredOutput, out *kgo.Record, scope topics.Scope) {
	if h.err != nil {
		return
	}
	now := h.decoder.keyer
	if dated, ok := now.(DatedKeyer); ok {
		h.decoder.keyer = keyerAt{dated, to.FirstSeenAt}
	}
	var keyed ledger.Keyed
	keyed, h.err = h.decoder.key(ctx, out, scope, h.fixed)
	if h.decoder.keyer = now; ledger.IsShared(to.Key.Scope) && ledger.IsDocumentKey(to.Key.Key) && keyed.Document.Kind == "" { // an imported row can be dated before the preset
		keyed, h.err = h.decoder.key(ctx, out, scope, h.fixed)
	}
	to.HashMode, to.CanonicalSHA256 = keyed.HashMode, keyed.CanonicalSHA256
	to.Document = ledger.Document{Kind: keyed.Document.Kind, Number: keyed.Document.Number, Envelope: cmp.Or(to.Document.Envelope, keyed.Document.Envelope)}
}
