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

// verdictOf words what the ledger said.
func (s *server) verdictOf(q *question, called *ledger.Called) *client.Verdict {
	e := &called.Entry
	v := &client.Verdict{
		Status: ledger.Seen.String(), RetryCount: called.Repeat, PayloadHashDrift: called.Verdict == ledger.Drift,
		FirstSeenAt: client.Time(e.FirstSeenAt), ExpiresAt: client.Time(e.ExpiresAt), Reason: called.Reason,
		ID: e.ID(s.cfg.LedgerID), Scope: q.scope.String(), Key: q.call.Keys[0].Key,
		AnsweredBy: answeredCold, SameAttempt: called.SameAttempt,
	}
	if called.Hot {
		v.AnsweredBy = answeredHot
	}
	if called.Verdict == ledger.New {
		v.Status = ledger.New.String()
	}
	if e.PayloadSHA256 != q.call.PayloadSHA256 {
		v.FirstSHA256 = hex.EncodeToString(e.PayloadSHA256[:])
	}
	if space := q.call.Keys[0].Scope; space != v.Scope {
		v.LedgerScope = space
	}
	return v
}
