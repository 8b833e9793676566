package processor

import "dedupledger/ledger"

// decide sets the verdicts of registered items.
func (s *session) decide(items []item) {
	for i := range items {
		it := &items[i]
		it.verdict, it.reason = decide(it.reg, it.res)
	}
	s.applyRejections(items)
}

// decide computes the verdict from a registration and the row that the ledger
// returned. It is pure.
func decide(r *ledger.Registration, res *ledger.Result) (ledger.Verdict, string) {
	if r.IsTombstone() {
		return ledger.New, r.Reason
	}
	if r.IsHeldTombstone() {
		return ledger.Seen, r.Reason
	}
	if len(r.Keys) == 0 {
		return ledger.Invalid, r.Reason
	}
	if res.Refused != "" {
		return ledger.Invalid, res.Refused
	}
	v, reason := ledger.JudgeResult(r, res)
	if v == ledger.New && r.IsUnkeyed() {
		reason = ledger.Unkeyed
	}
	return v, reason
}

// observes reports whether observe mode redirects a record to clean. Only records
// that clean cannot accept are excluded.
func observes(v ledger.Verdict, reason string) bool {
	return v != ledger.New && reason != reasonTooLarge && reason != reasonOutputRejected
}

// omits reports whether a duplicate is written without its payload. SEEN and DRIFT
// copies are numbered separately, so identical duplicates cannot crowd out a
// changed payload. A redelivered record keeps its number.
func omits(v ledger.Verdict, res *ledger.Result, noPayload bool, copies int64) bool {
	return (v == ledger.Seen || v == ledger.Drift) && (noPayload || res.Copy > copies)
}
