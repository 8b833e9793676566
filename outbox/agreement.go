package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
)

// Envelope says where the key is written.
type Envelope string

// The supported envelopes.
const (
	None    Envelope = "none"    // the sender transmits the key beside the payload
	EDIFACT Envelope = "edifact" // UNB and UNZ 0020, up to 14 characters
	X12     Envelope = "x12"     // ISA13 and IEA02, 9 digits
	AS4     Envelope = "as4"     // eb:MessageId
	AS2     Envelope = "as2"     // the Message-ID header
	HTTP    Envelope = "http"    // the Idempotency-Key header
)

// Common key formats.
const (
	TypeDateCounter = "{type}-{date}-{counter}"
	Counter         = "{counter}"
	UUID            = "{uuid}"
)

// DefaultWindow is how long keys stay unique unless the agreement says otherwise.
const DefaultWindow = 90 * 24 * time.Hour

// Agreement is what was agreed with a partner. Only Partner is required.
type Agreement struct {
	// Partner has up to 100 characters of A-Z a-z 0-9 . _ : and -.
	Partner  string
	Envelope Envelope
	// KeyFormat is text with the fields {type}, {date}, {yymmdd}, {counter} and {uuid}.
	// The default is [Counter] for EDIFACT and X12, and otherwise [UUID]. AS2 and AS4 need
	// a domain, as in "{uuid}@acme.example".
	KeyFormat string
	// CounterDigits is the width of {counter}. The default is 9.
	CounterDigits int
	// CounterStart is the lowest counter value, to continue existing numbering.
	CounterStart int64
	// MaxLength limits the key. The default and maximum is 100.
	MaxLength int
	// Window is how long a key stays reserved after its message has finished.
	Window time.Duration
	// ReceiptTimeout is the wait for [Ack] before a resend. Zero expects no receipt.
	ReceiptTimeout time.Duration
	// Ordered holds each message until the partner's earlier ones have finished.
	Ordered bool
}

// SetAgreement creates or replaces an agreement. Stored messages keep their key, bytes
// and ordering.
func SetAgreement(ctx context.Context, db DB, a Agreement) error {
	_, err := db.Exec(ctx, `
		insert into dedup_outbox_agreement
			(partner, envelope, key_format, counter_digits, counter_start, max_length, key_window, receipt_timeout, ordered)
		values ($1, $2, $3, $4, $5, $6, $7, $8, $9)
		on conflict (partner) do update set envelope = $2, key_format = $3, counter_digits = $4, counter_start = $5,
			max_length = $6, key_window = $7, receipt_timeout = $8, ordered = $9`,
		a.Partner, cmp.Or(a.Envelope, None), a.KeyFormat, cmp.Or(a.CounterDigits, 9), cmp.Or(a.CounterStart, 1),
		cmp.Or(a.MaxLength, 100), cmp.Or(a.Window, DefaultWindow), a.ReceiptTimeout, a.Ordered)
	return classify(err)
}

// GetAgreement returns a partner's agreement, or [ErrNoAgreement].
func GetAgreement(ctx context.Context, db DB, partner string) (Agreement, error) {
	rows, err := db.Query(ctx, `
		select partner, envelope, key_format, counter_digits, counter_start, max_length, key_window, receipt_timeout, ordered
		from dedup_outbox_agreement where partner = $1`, partner)
	if err != nil {
		return Agreement{}, classify(err)
	}
	a, err := pgx.CollectOneRow(rows, pgx.RowToStructByPos[Agreement])
	if errors.Is(err, pgx.ErrNoRows) {
		return a, fmt.Errorf("%w with partner %q", ErrNoAgreement, partner)
	}
	return a, classify(err)
}
