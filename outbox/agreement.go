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

// Destination is one of a URL, a directory and a Kafka topic.
type Destination struct {
	URL string `json:"url,omitempty"`
	// Dir is an absolute path. Suffix is as in [FileSender].
	Dir    string `json:"dir,omitempty"`
	Suffix string `json:"suffix,omitempty"`
	// Topic and Scope are as in [KafkaSender].
	Topic string `json:"topic,omitempty"`
	Scope string `json:"scope,omitempty"`
}

// String returns the URL, directory or topic.
func (d Destination) String() string { return cmp.Or(d.URL, d.Dir, d.Topic) }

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
	// AS2From and AS2To are the AS2 names of sender and partner. With them, each message
	// also gets a Message-ID, whichever envelope carries its key.
	AS2From, AS2To string
	// Destination is where the messages go. Without one, any relay with a sender of its own
	// may take them.
	Destination Destination
}

// SetAgreement creates or replaces an agreement, and refuses one whose keys cannot fit.
// Stored messages keep their key, bytes and ordering, but go to the new destination.
func SetAgreement(ctx context.Context, db DB, a Agreement) error {
	d := a.Destination
	_, err := db.Exec(ctx, `
		insert into dedup_outbox_agreement as a (`+agreementColumns+`)
		values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16)
		on conflict (partner) do update set envelope = $2, key_format = $3, counter_digits = $4, counter_start = $5,
			max_length = $6, key_window = $7, receipt_timeout = $8, ordered = $9, as2_from = $10, as2_to = $11,
			url = $12, dir = $13, suffix = $14, topic = $15, scope = $16,
			paused_until = case when (a.url, a.dir, a.topic) = ($12, $13, $15) then a.paused_until end,
			retry_after = case when (a.url, a.dir, a.topic) = ($12, $13, $15) then a.retry_after end`,
		a.Partner, cmp.Or(a.Envelope, None), a.KeyFormat, cmp.Or(a.CounterDigits, 9), cmp.Or(a.CounterStart, 1),
		cmp.Or(a.MaxLength, 100), cmp.Or(a.Window, DefaultWindow), a.ReceiptTimeout, a.Ordered,
		a.AS2From, a.AS2To, d.URL, d.Dir, d.Suffix, d.Topic, d.Scope)
	return classify(err)
}

const agreementColumns = `partner, envelope, key_format, counter_digits, counter_start, max_length, key_window,
	receipt_timeout, ordered, as2_from, as2_to, url, dir, suffix, topic, scope`

// fields are the scan targets of agreementColumns.
func (a *Agreement) fields() []any {
	d := &a.Destination
	return []any{
		&a.Partner, &a.Envelope, &a.KeyFormat, &a.CounterDigits, &a.CounterStart, &a.MaxLength, &a.Window,
		&a.ReceiptTimeout, &a.Ordered, &a.AS2From, &a.AS2To, &d.URL, &d.Dir, &d.Suffix, &d.Topic, &d.Scope,
	}
}

// GetAgreement returns a partner's agreement, or [ErrNoAgreement].
func GetAgreement(ctx context.Context, db DB, partner string) (Agreement, error) {
	var a Agreement
	err := db.QueryRow(ctx, `select `+agreementColumns+` from dedup_outbox_agreement where partner = $1`, partner).Scan(a.fields()...)
	if errors.Is(err, pgx.ErrNoRows) {
		return a, fmt.Errorf("%w with partner %q", ErrNoAgreement, partner)
	}
	return a, classify(err)
}

// PartnerState is an agreement and the state of its queue.
type PartnerState struct {
	Agreement
	// Pending is true if a message waits to be sent.
	Pending bool
	// Failure is the code of the destination's last failure, until a send succeeds.
	Failure string
	// PausedUntil is nil unless the partner is paused.
	PausedUntil *time.Time
}

// ListPartners returns all partners by name.
func ListPartners(ctx context.Context, db DB) ([]PartnerState, error) {
	rows, err := db.Query(ctx, `
		select `+agreementColumns+`,
			(select true from dedup_outbox where partner = a.partner and finished_at is null and seq is null and status = 'pending'
			union all
			select true from dedup_outbox where partner = a.partner and finished_at is null and seq is not null and status = 'pending'
			limit 1) is not null,
			case when failures > 0 or retry_after > now() then pause_code else '' end,
			nullif(greatest(paused_until, retry_after, now()), now())
		from dedup_outbox_agreement a order by partner collate "C"`)
	if err != nil {
		return nil, classify(err)
	}
	partners, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (p PartnerState, err error) {
		err = row.Scan(append(p.fields(), &p.Pending, &p.Failure, &p.PausedUntil)...)
		return p, err
	})
	return partners, classify(err)
}

// SkipCounters advances all counters of a partner by n, or of all partners if it is empty, so that
// no key is issued again after a restore. It covers the types and days, up to today, that the
// backup has no counter for. It returns the partners whose keys have a counter.
func SkipCounters(ctx context.Context, db DB, partner string, n int64) (partners []string, err error) {
	err = db.QueryRow(ctx, `select array(select p from dedup_outbox_skip($1, $2) p order by p collate "C")`, partner, n).Scan(&partners)
	return partners, classify(err)
}
