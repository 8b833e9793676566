package processor

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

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
	var keyed ledger.Keyed
	keyed, h.err = h.decoder.key(ctx, out, scope, h.fixed)
	to.HashMode, to.CanonicalSHA256 = keyed.HashMode, keyed.CanonicalSHA256
}
