package outbox

import "context"

// openRejection selects the rejected messages that nobody has dealt with. The code "abandoned"
// is the operator's own decision.
const openRejection = `status = 'rejected' and code <> 'abandoned' and dismissed_attempts < attempts`

// Rejections selects a partner's rejected messages that have been neither retried nor dismissed.
type Rejections struct {
	Partner string
	// Key and Code narrow the selection, if they are set. Code may be in any case.
	Key, Code string
}

const selectedRejections = openRejection + ` and partner = $1 and $2 in ('', key) and lower($3) in ('', lower(code))`

// partlyAccepted selects the interchanges of which the partner may have taken a message or a group.
const partlyAccepted = `(code ~* '^99[79]\.p(\.|$)|\.partial$' or code ~ '^99[79]\.' and coalesce(cardinality(groups), 0) > 1)`

// CountRejected returns the number of selected messages.
func CountRejected(ctx context.Context, db DB, r Rejections) (n int64, err error) {
	err = db.QueryRow(ctx, `select count(*) from dedup_outbox where `+selectedRejections, r.Partner, r.Key, r.Code).Scan(&n)
	return n, classify(err)
}

// RetryRejected is [Retry] for the selected messages. It leaves those whose key a later
// message has taken. Without a Key or Code, it also leaves the interchanges that the partner may
// have accepted in part, because that part would arrive twice.
func RetryRejected(ctx context.Context, db DB, r Rejections) (int64, error) {
	return retry(ctx, db, selectedRejections+` and ($2 <> '' or $3 <> '' or not `+partlyAccepted+`)`, r.Partner, r.Key, r.Code)
}

// Dismiss records that someone has dealt with the selected messages, and returns their number.
// They stay [Rejected], but the gauge and [RetryRejected] skip them, and [Purge] may delete them.
func Dismiss(ctx context.Context, db DB, r Rejections) (int64, error) {
	tag, err := db.Exec(ctx, `update dedup_outbox set dismissed_attempts = attempts where `+selectedRejections, r.Partner, r.Key, r.Code)
	return tag.RowsAffected(), classify(err)
}
