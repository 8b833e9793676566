package actions

import (
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/state"
	"dedupledger/topics"
)

// nameOwnRow makes the record and the receipt of a release name the row that it has got, as an equal file does.
// The window of the first copy may end a minute later.
func nameOwnRow(rec *kgo.Record, r *state.Resend) {
	if !r.TakeOwnWindow() {
		return
	}

	format := func(t time.Time) string { return t.UTC().Format(topics.TimeLayout) }
	setHeader(rec, topics.HeaderKey, r.CleanKey())
	setHeader(rec, topics.HeaderFirstSeenAt, format(r.FirstSeenAt))
	setHeader(rec, topics.HeaderExpiresAt, format(r.ExpiresAt))
}
