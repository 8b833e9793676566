package api

import (
	"encoding/hex"

	"dedupledger/client"
	"dedupledger/ledger"
)

// The values of Verdict.AnsweredBy.
const (
	answeredHot  = "hot"
	answeredCold = "cold"
)

func answeredBy(hot bool) string {
	if hot {
		return answeredHot
	}
	return answeredCold
}

// verdictOf converts a ledger result to its wire type.
func (s *server) verdictOf(q *request, result *ledger.RequestResult) *client.Verdict {
	e := &result.Entry
	v := &client.Verdict{
		Status: ledger.Seen.String(), RetryCount: result.DuplicateNumber, PayloadHashDrift: result.Verdict == ledger.Drift,
		FirstSeenAt: client.Time(e.FirstSeenAt), ExpiresAt: client.Time(e.ExpiresAt), Reason: result.Reason,
		ID: e.ID(s.cfg.LedgerID), Scope: q.call.TenantFlow, Key: q.call.Keys[0].Key,
		AnsweredBy: answeredBy(result.Hot), SameAttempt: result.SameAttempt,
	}
	if result.Verdict == ledger.New {
		v.Status = ledger.New.String()
	}
	if e.PayloadSHA256 != q.call.PayloadSHA256 {
		v.FirstSHA256 = hex.EncodeToString(e.PayloadSHA256[:])
		// A retried attempt keeps its status, but not a claim that the payload is the same.
		v.PayloadHashDrift = v.PayloadHashDrift || result.SameAttempt
	}
	if space := q.call.Keys[0].Scope; space != v.Scope {
		v.LedgerScope = space
	}
	if q.call.ByDocument {
		v.VersionOf = result.Entry.RepeatedID
		completeVerdict(v, &q.call, result)
	}
	return v
}
