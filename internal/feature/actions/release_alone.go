package actions

import (
	"strings"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// checkAlone returns the caution of a release that may have an invoice or a payment paid twice, and refuses it among others.
func (s *Service) checkAlone(q *Request, h *held, payload []byte, r *state.Resend) (caution string, err error) {
	if q.Kind != state.KindRelease || h.out.Verdict != ledger.Drift {
		return "", nil
	}
	caution = cautionOfDrift(&h.out, rules.OrdersPayments(s.readerOf(r), payload))
	if caution == "" || !q.Bulk {
		return caution, nil
	}
	return caution, refuse(client.CodeActionConflict, "left open, because %s; to send it, release it alone", Caution(caution))
}

// cautionOfDrift returns a code for which review.OnlyAlone holds, or "".
func cautionOfDrift(out *topics.Output, ordersPayments bool) string {
	x := &ledger.RecordEvent{Key: out.Key, Aliases: strings.Join(out.Aliases, " "), Matched: out.Matched, Reason: out.Reason}
	switch {
	case review.ResendsPayments(x, ordersPayments):
		return client.CautionPayment
	case out.Reason == ledger.ReasonOtherFlow:
		return client.CautionOtherFlow
	case out.Reason == ledger.ReasonOtherYear:
		return client.CautionOtherYear
	}
	return ""
}
