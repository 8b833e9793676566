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
	Rejected Status = "rejected" // negative receipt
	Dead     Status = "dead"     // failed permanently or too often; needs an operator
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
}

// List returns one page of messages, oldest first.
func List(ctx context.Context, db DB, f Filter) ([]Row, error) {
	if !slices.Contains([]Status{"", Pending, Sent, Acked, Rejected, Dead}, f.Status) {
		return nil, fmt.Errorf("%w: status %q is not pending, sent, acked, rejected or dead", ErrInvalid, f.Status)
	}
	if f.Limit < 0 {
		return nil, fmt.Errorf("%w: the limit is negative", ErrInvalid)
	}
	rows, err := db.Query(ctx, `
		select id, partner, intention, key, status, code, attempts, history, created_at, due_at, finished_at
		from dedup_outbox where $1 in ('', partner) and $2 in ('', key) and $3 in ('', status) and id > $4
		order by id limit $5`, f.Partner, f.Key, f.Status, f.After, cmp.Or(f.Limit, 100))
	if err != nil {
		return nil, classify(err)
	}
	page, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Row])
	return page, classify(err)
}

// Retry gives a dead or rejected message a new round of attempts with the same bytes. An
// empty key selects all dead messages of the partner. It returns how many it changed.
func Retry(ctx context.Context, db DB, partner, key string) (int64, error) {
	tag, err := db.Exec(ctx, `
		update dedup_outbox
		set status = 'pending', leased = false, attempts_before_retry = attempts, due_at = now(), finished_at = null
		where partner = $1 and not key_reused
			and (key = $2 and status in ('dead', 'rejected') or $2 = '' and status = 'dead')`, partner, key)
	return tag.RowsAffected(), classify(err)
}

// purgeBatch walks the primary key, which spares every send an index on finished_at.
const purgeBatch = `
	with batch as (select id, created_at from dedup_outbox where id > $1 order by id limit 5000),
	deleted as (
		delete from dedup_outbox o using dedup_outbox_agreement a
		where o.id = any(array(select id from batch)) and a.partner = o.partner
			and o.finished_at < now() - greatest($2::interval, a.key_window)
		returning 1)
	select (select count(*) from deleted), coalesce(max(id), 0), coalesce(min(created_at) < now() - $2::interval, false)
	from batch`

// Purge deletes, in batches, the messages that finished more than age ago and whose window
// has ended. It returns their number, and reports the running total to progress if set.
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
