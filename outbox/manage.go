package outbox

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
)

// Status is the state of a message.
type Status string

// The statuses of a message.
const (
	Pending  Status = "pending"  // waiting or being sent
	Sent     Status = "sent"     // accepted by the transport; final if no receipt is expected
	Acked    Status = "acked"    // positive receipt
	Rejected Status = "rejected" // negative receipt; kept until it is retried or dismissed
	Dead     Status = "dead"     // failed permanently or too often; needs an operator
	// Cancelled is a message that was withdrawn before its first attempt.
	Cancelled Status = "cancelled"
)

// Row describes a stored message.
type Row struct {
	ID         int64      `json:"id"`
	Partner    string     `json:"partner"`
	Intention  string     `json:"intention"`
	Key        string     `json:"key"`
	Status     Status     `json:"status"`
	Code       string     `json:"code"` // of the last failure or the negative receipt
	Attempts   int        `json:"attempts"`
	History    []Event    `json:"history"`
	CreatedAt  time.Time  `json:"createdAt"`
	DueAt      *time.Time `json:"dueAt"`
	FinishedAt *time.Time `json:"finishedAt"`
	// Dismissed is true for a rejected message that an operator has dealt with.
	Dismissed bool `json:"dismissed"`
}

// Event is the end of an attempt or of the wait for its receipt.
type Event struct {
	Attempt int       `json:"attempt"`
	At      time.Time `json:"at"`
	Code    string    `json:"code"` // empty for a successful send
}

// Filter selects messages. Empty fields match all.
type Filter struct {
	Partner, Key string
	Status       Status
	// After is the last ID of the previous page.
	After int64
	// Limit defaults to 100.
	Limit int
	// Unconfirmed, if set, selects the EDIFACT and X12 messages that have been acked for this long,
	// but by no 997, 999 or CONTRL for their content.
	Unconfirmed time.Duration
}

// List returns one page of messages, oldest first.
func List(ctx context.Context, db DB, f Filter) ([]Row, error) {
	if !slices.Contains([]Status{"", Pending, Sent, Acked, Rejected, Dead, Cancelled}, f.Status) {
		return nil, fmt.Errorf("%w: status %q is not pending, sent, acked, rejected, dead or cancelled", ErrInvalid, f.Status)
	}
	if f.Limit < 0 || f.Unconfirmed < 0 {
		return nil, fmt.Errorf("%w: the limit or the duration is negative", ErrInvalid)
	}
	rows, err := db.Query(ctx, `
		select id, partner, intention, key, status, code, attempts, history, created_at, due_at, finished_at,
			status = 'rejected' and not (`+openRejection+`)
		from dedup_outbox where $1 in ('', partner) and $2 in ('', key) and $3 in ('', status) and id > $4
			and ($6::interval = '0' or status = 'acked' and envelope in ('edifact', 'x12') and receipt_level < 3 and finished_at < now() - $6::interval)
		order by id limit $5`, f.Partner, f.Key, f.Status, f.After, cmp.Or(f.Limit, 100), f.Unconfirmed)
	if err != nil {
		return nil, classify(err)
	}
	page, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Row])
	return page, classify(err)
}

// Retry gives a dead, rejected or cancelled message a new round of attempts with the same
// bytes. An empty key selects all dead messages of the partner. It returns their number.
// It also ends the partner's pause, and the back-off of its pending messages.
func Retry(ctx context.Context, db DB, partner, key string) (int64, error) {
	return retry(ctx, db, `key = $2 and status in ('dead', 'rejected', 'cancelled') or $2 = '' and status = 'dead'`, partner, key)
}

// retry takes a condition and the query's parameters, which begin with the partner and the key.
func retry(ctx context.Context, db DB, condition string, args ...any) (int64, error) {
	tag, err := db.Exec(ctx, `
		with resumed as (
			update dedup_outbox_agreement set paused_until = null, retry_after = null
			where partner = $1 and greatest(paused_until, retry_after) > now()),
		hastened as (
			update dedup_outbox set due_at = now()
			where partner = $1 and $2 in ('', key) and finished_at is null and status = 'pending' and not leased and due_at > now())
		update dedup_outbox
		set status = 'pending', leased = false, attempts_before_retry = attempts, due_at = now(), finished_at = null, groups_accepted = null,
			was_rejected = was_rejected or status = 'rejected' and code <> 'abandoned', dismissed_attempts = 0
		where partner = $1 and not key_reused and (`+condition+`)`, args...)
	return tag.RowsAffected(), classify(err)
}

// Cancel withdraws a message, or returns [ErrNotCancellable] if there is none or an attempt
// has begun. The intention and the key stay taken. Cancelling twice is no error.
func Cancel(ctx context.Context, db DB, partner, key string) error {
	var cancelled, exists bool
	err := db.QueryRow(ctx, `
		with cancelled as (
			update dedup_outbox set status = 'cancelled', due_at = null, finished_at = coalesce(finished_at, now())
			where partner = $1 and key = $2 and not key_reused and attempts = 0 returning 1)
		select exists (select from cancelled), exists (select from dedup_outbox where partner = $1 and key = $2 and not key_reused)`,
		partner, key).Scan(&cancelled, &exists)
	switch {
	case err != nil || cancelled:
		return classify(err)
	case exists:
		return fmt.Errorf("%w: an attempt has begun, so the partner may have the message; to stop resending, record a negative receipt", ErrNotCancellable)
	}
	return fmt.Errorf("%w: partner %q has no message with the key %q", ErrNotCancellable, partner, key)
}

// purgeBatch walks the primary key, which spares every send an index on finished_at.
const purgeBatch = `
	with batch as (select id, created_at from dedup_outbox where id > $1 order by id limit 5000),
	deleted as (
		delete from dedup_outbox o using dedup_outbox_agreement a
		where o.id = any(array(select id from batch)) and a.partner = o.partner
			and o.finished_at < now() - greatest($2::interval, a.key_window) and not (` + openRejection + `)
		returning 1)
	select (select count(*) from deleted), coalesce(max(id), 0), coalesce(min(created_at) < now() - $2::interval, false)
	from batch`

// Purge deletes, in batches, the messages that finished more than age ago and whose window
// has ended. It keeps rejected ones until they are dismissed. It returns their number, and
// reports the running total to progress if set.
func Purge(ctx context.Context, db DB, age time.Duration, progress func(deleted int64)) (int64, error) {
	if age < 0 {
		return 0, fmt.Errorf("%w: the age is negative", ErrInvalid)
	}
	var total, deleted, after int64
	for more := true; more; {
		if err := db.QueryRow(ctx, purgeBatch, after, age).Scan(&deleted, &after, &more); err != nil {
			return total, classify(err)
		}
		total += deleted
		if progress != nil && deleted > 0 {
			progress(total)
		}
	}
	_, err := db.Exec(ctx, `delete from dedup_outbox_counter where day < current_date - 30`)
	return total, classify(err)
}
