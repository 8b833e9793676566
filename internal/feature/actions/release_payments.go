package actions

import (
	"strings"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

// checkPayments marks the release of a changed payment file, and refuses it among others. A bank
// executes both versions, so each needs a decision of its own.
func checkPayments(q *Request, h *held, r *state.Resend) error {
	x := &ledger.RecordEvent{Key: h.out.Key, Aliases: strings.Join(h.out.Aliases, " "), Reason: h.out.Reason}
	if q.Kind != state.KindRelease || h.out.Verdict != ledger.Drift || !review.ResendsPayments(x) {
		return nil
	}
	r.Caution = client.CautionPayment
	if !q.Bulk {
		return nil
	}
	return refuse(client.CodeActionConflict, "left open, because %s; to send it, release it alone", Caution(r.Caution))
}
