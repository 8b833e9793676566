package actions

import (
	"strings"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// checkAlone marks a release that may have an invoice or a payment paid twice, and refuses it among others.
func checkAlone(q *Request, h *held, r *state.Resend) error {
	caution := cautionOfDrift(&h.out)
	if q.Kind != state.KindRelease || h.out.Verdict != ledger.Drift || caution == "" {
		return nil
	}
	r.Caution = caution
	if !q.Bulk {
		return nil
	}
	return refuse(client.CodeActionConflict, "left open, because %s; to send it, release it alone", Caution(r.Caution))
}

// cautionOfDrift returns a code for which review.OnlyAlone holds, or "".
func cautionOfDrift(out *topics.Output) string {
	x := &ledger.RecordEvent{Key: out.Key, Aliases: strings.Join(out.Aliases, " "), Reason: out.Reason}
	switch {
	case review.ResendsPayments(x):
		return client.CautionPayment
	case out.Reason == ledger.ReasonOtherFlow:
		return client.CautionOtherFlow
	case out.Reason == ledger.ReasonOtherYear:
		return client.CautionOtherYear
	}
	return ""
}
