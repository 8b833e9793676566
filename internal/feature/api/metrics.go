package api

import (
	"net/http"

	"dedupledger/internal/core/state"
)

// Kinds of audit event that the API writes to dedup_action.
const (
	ActDismiss = "dismiss"
	ActPayload = "payload" // a payload was downloaded
)

// Acts lists the audit event kinds, for metric labels.
func Acts() []string {
	return []string{ActDismiss, ActPayload, state.KindRelease, state.KindRedrive, state.KindReopen, state.KindReplay, state.KindReject}
}

// Outcomes of an audited request.
const (
	outcomeDone    = "done"    // by this or an earlier request
	outcomeRefused = "refused" // 4xx
	outcomeError   = "error"   // 5xx
)

// Outcomes lists the outcomes, for metric labels.
func Outcomes() []string { return []string{outcomeDone, outcomeRefused, outcomeError} }

func (s *server) countAction(kind string, p *Problem) {
	switch {
	case p == nil:
		s.cfg.Acted(kind, outcomeDone)
	case p.Status >= http.StatusInternalServerError:
		s.cfg.Acted(kind, outcomeError)
	default:
		s.cfg.Acted(kind, outcomeRefused)
	}
}
