package cli

import (
	"context"
	"encoding/json"
	"net/url"

	"dedupledger/internal/api"
	"dedupledger/internal/ask"
	"dedupledger/ledger"
)

// peek tells what a call would be answered, by the key's registrations. Its retryCount
// is that of the repeats so far.
func peek(ctx context.Context, client *ask.Client, call *api.CheckRequest, answer *checkAnswer) (err error) {
	var rows page[found]
	q := url.Values{"scope": {call.Scope}, "key": {call.Key}, "since": {"1970-01-01T00:00:00Z"}}
	if err := client.Get(ctx, "/v1/registrations", q, &rows); err != nil {
		return err
	}
	*answer = checkAnswer{Status: ledger.New.String(), Scope: call.Scope, Key: call.Key, AnsweredBy: "cold", Peek: true}
	for i := range rows.Items {
		if row := &rows.Items[i].read; row.live(rows.Searched.Until) {
			answer.repeats(row, call.PayloadSHA256)
			break
		}
	}
	answer.raw, err = json.Marshal(answer)
	return err
}

// live reports whether the next copy is a repeat of this row. now is the ledger's time;
// the API's times are of one length and zone, so they compare as texts.
func (r *found) live(now string) bool {
	return r.ClosedBy == "" && r.Forwarded != string(ledger.ForwardedNever) && r.ExpiresAt > now
}

// repeats makes the answer that of a copy with this hash of its raw bytes.
func (a *checkAnswer) repeats(row *found, sha256 string) {
	a.Status, a.RetryCount, a.ID, a.Key = ledger.Seen.String(), row.RetryCount, row.ID, row.Key
	a.FirstSeenAt, a.ExpiresAt = row.FirstSeenAt, row.ExpiresAt
	switch {
	case row.SHA256 == sha256:
	case row.HashMode == ledger.HashRaw:
		a.FirstSHA256, a.PayloadHashDrift = row.SHA256, true
	default:
		a.FirstSHA256, a.Reason = row.SHA256, ledger.ReasonNotComparable
	}
}
