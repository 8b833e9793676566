package cli

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"net/url"
	"time"

	"github.com/google/uuid"

	"dedupledger/client"
	"dedupledger/ledger"
)

// peek predicts a request's verdict from the key's registrations. Its retryCount counts
// the duplicates so far.
func peek(ctx context.Context, server *apiClient, req *client.CheckRequest, answer *checkResult) (err error) {
	q := url.Values{"scope": {req.Scope}, "key": {keyArgument(req.Key)}, "since": {"1970-01-01T00:00:00Z"}}
	rows, err := server.Search(ctx, q)
	if err != nil {
		return err
	}
	v := predictVerdict(req, rows)
	answer.Verdict, answer.peeked = v, true
	// A predicted NEW has no row, so the row's fields are omitted.
	answer.raw, err = json.Marshal(struct {
		client.Verdict
		ID          uuid.UUID   `json:"id,omitzero"`
		FirstSeenAt client.Time `json:"firstSeenAt,omitzero"`
		ExpiresAt   client.Time `json:"expiresAt,omitzero"`
		Peek        bool        `json:"peek"`
	}{v, v.ID, v.FirstSeenAt, v.ExpiresAt, true})
	return err
}

// predictVerdict applies ledger.Judge to the row that is live by the server's clock.
func predictVerdict(req *client.CheckRequest, rows *client.RegistrationPage) client.Verdict {
	v := client.Verdict{Status: client.StatusNew, Scope: req.Scope, Key: req.Key, AnsweredBy: "cold"}
	incoming := ledger.Registration{Origin: ledger.Origin{Ingress: ledger.IngressAPI}, PayloadSHA256: decodeHash(req.PayloadSHA256), HashMode: ledger.HashRaw}
	for i := range rows.Items {
		row := &rows.Items[i]
		entry := ledger.Entry{PayloadSHA256: decodeHash(row.PayloadSHA256), HashMode: row.HashMode, ExpiresAt: time.Time(row.ExpiresAt)}
		if row.ClosedBy != "" || row.Forwarded == string(ledger.ForwardedNever) || !entry.ExpiresAt.After(time.Time(rows.Searched.Until)) {
			continue
		}
		verdict, reason := ledger.Judge(&incoming, &entry)
		v.Status, v.PayloadHashDrift, v.Reason = client.StatusSeen, verdict == ledger.Drift, reason
		v.RetryCount, v.ID, v.Key, v.FirstSeenAt, v.ExpiresAt = row.RetryCount, row.ID, row.Key, row.FirstSeenAt, row.ExpiresAt
		if row.PayloadSHA256 != req.PayloadSHA256 {
			v.FirstSHA256 = row.PayloadSHA256
		}
		break
	}
	return v
}

// decodeHash decodes a SHA-256 that the flag parser or the server has validated.
func decodeHash(text string) (sum [32]byte) {
	decoded, _ := hex.DecodeString(text)
	copy(sum[:], decoded)
	return sum
}
