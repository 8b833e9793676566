package outbox

import (
	"context"
	"io"
	"net/http"
	"net/textproto"
	"strings"
	"time"

	"dedupledger/outbox/internal/receipts"
)

// maxMDN limits a synchronous MDN. One with a certificate chain has a few kilobytes.
const maxMDN = 256 << 10

// completeAS2 reports whether a request is an AS2 message, and then adds the headers of
// RFC 4130 that it lacks. They ask for a synchronous MDN.
func completeAS2(h http.Header, d *Delivery) bool {
	if h.Get("AS2-From") == "" || h.Get("Message-ID") == "" {
		return false
	}
	for name, value := range map[string]string{
		"AS2-Version":                 "1.0",
		"MIME-Version":                "1.0",
		"Content-Type":                contentType(d.Envelope),
		"Date":                        time.Now().UTC().Format(http.TimeFormat),
		"Subject":                     d.Key,
		"Disposition-Notification-To": h.Get("AS2-From"),
	} {
		if h.Get(name) == "" {
			h.Set(name, value)
		}
	}
	return true
}

func contentType(e Envelope) string {
	switch e {
	case EDIFACT:
		return "application/EDIFACT"
	case X12:
		return "application/EDI-X12"
	default:
		return "application/octet-stream"
	}
}

// readMDN takes the partner's verdict from a 2xx response. Without an MDN the message is
// only sent: a gateway or a partner with asynchronous MDNs answers so.
func readMDN(ctx context.Context, response *http.Response, messageID string, d *Delivery) error {
	body, err := io.ReadAll(io.LimitReader(response.Body, maxMDN+1))
	header := textproto.MIMEHeader(response.Header)
	switch {
	case err != nil:
		return &SendError{Code: "http.no_response", Pause: true, Err: err}
	case !receipts.LooksLikeMDN(header, body):
		return nil
	case len(body) > maxMDN:
		return &SendError{Code: "mdn.too_large"}
	}
	mdn, err := receipts.ReadMDN(header, body)
	switch {
	case err != nil:
		return &SendError{Code: "mdn.malformed", Err: err}
	case mdn.Reference != strings.Trim(messageID, "<> "):
		return &SendError{Code: "mdn.foreign"}
	case mdn.RejectCode == receipts.CodeProcessingError:
		return &SendError{Code: mdn.RejectCode, Pause: true}
	case strings.HasPrefix(mdn.RejectCode, receipts.CodeDuplicate):
		if own, err := isOwnDuplicate(ctx, d, mdn.RejectCode); !own {
			return &SendError{Code: mdn.RejectCode, Rejected: err == nil, Err: err}
		}
	case mdn.RejectCode != "":
		return &SendError{Code: mdn.RejectCode, Rejected: true}
	}
	d.Acked = true
	return nil
}

// outboxKey holds the relay's database in the context of a send.
type outboxKey struct{}

// isOwnDuplicate reports whether the partner's "duplicate" can refer to a copy of d. Outside
// a relay, nothing speaks against it.
func isOwnDuplicate(ctx context.Context, d *Delivery, code string) (own bool, err error) {
	db, ok := ctx.Value(outboxKey{}).(DB)
	if !ok {
		return true, nil
	}
	err = db.QueryRow(ctx, `select dedup_outbox_is_own_duplicate($1, $2)`, d.ID, code).Scan(&own)
	return own, err
}
