package outbox

import "context"

// Receipt is a partner's answer, such as an MDN, CONTRL or TA1.
type Receipt struct {
	Partner string
	// Key may be the Message-ID, with or without angle brackets.
	Key string
	// RejectCode makes the receipt negative.
	RejectCode string
}

// AckResult says what became of a receipt. Only [AckApplied] and [AckResent] finish a message.
type AckResult string

// The results of [Ack].
const (
	AckApplied   AckResult = "applied"
	AckDuplicate AckResult = "duplicate" // an earlier receipt said the same
	AckConflict  AckResult = "conflict"  // an earlier receipt said the opposite
	AckUnknown   AckResult = "unknown"   // no message has this key
	AckUnsent    AckResult = "unsent"    // no attempt has begun, so the receipt is for something else
	// AckPartial accepts one functional group of a message that has more.
	AckPartial AckResult = "partial"
	// AckResent says "duplicate" (TA1.025, CONTRL.4.26 or MDN.duplicate-document) to a resend.
	// The partner has the first copy, so the message is acked.
	AckResent AckResult = "resent"
	// AckRetrying reports a fault that may pass, MDN.unexpected-processing-error. The message is sent again.
	AckRetrying AckResult = "retrying"
	// AckSuperseded accepts the transfer or a part of a message that another receipt has rejected,
	// or reports a fault of a message that has a verdict or is dead.
	AckSuperseded AckResult = "superseded"
	// AckForeign names a message that went between other parties.
	AckForeign AckResult = "foreign"
	// AckAmbiguous names a control number that several messages have.
	AckAmbiguous AckResult = "ambiguous"
)

// Ack records a receipt. It may arrive while the send is still in progress, or after the
// message has become dead.
func Ack(ctx context.Context, db DB, r Receipt) (AckResult, error) {
	var result AckResult
	err := db.QueryRow(ctx, `select dedup_outbox_ack($1, $2, $3)`, r.Partner, r.Key, r.RejectCode).Scan(&result)
	return result, classify(err)
}
