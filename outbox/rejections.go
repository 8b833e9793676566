package outbox

import "context"

// openRejection selects the rejected messages that nobody has dealt with. The code "abandoned"
// is the operator's own decision.
const openRejection = `status = 'rejected' and code <> 'abandoned' and dismissed_attempts < attempts`

// Rejections selects a partner's rejected messages that have been neither retried nor dismissed.
type Rejections struct {
	Partner string
	// Key and Code narrow the selection, if they are set.
	Key, Code string
}

const selectedRejections = openRejection + ` and partner = $1 and $2 in ('', key) and $3 in ('', code)`

// CountRejected returns the number of selected messages.
func CountRejected(ctx context.Context, db DB, r Rejections) (n int64, err error) {
	err = db.QueryRow(ctx, `select count(*) from dedup_outbox where `+selectedRejections, r.Partner, r.Key, r.Code).Scan(&n)
	return n, classify(err)
}

// RetryRejected is [Retry] for the selected messages. It leaves those whose key a later
// message has taken.
func RetryRejected(ctx context.Context, db DB, r Rejections) (int64, error) {
	return retry(ctx, db, selectedRejections, r.Partner, r.Key, r.Code)
}

// Dismiss records that someone has dealt with the selected messages, and returns their number.
// They stay [Rejected], but the gauge and [RetryRejected] skip them, and [Purge] may delete them.
func Dismiss(ctx context.Context, db DB, r Rejections) (int64, error) {
	tag, err := db.Exec(ctx, `update dedup_outbox set dismissed_attempts = attempts where `+selectedRejections, r.Partner, r.Key, r.Code)
	return tag.RowsAffected(), classify(err)
}
