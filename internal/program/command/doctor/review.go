package doctor

import (
	"context"
	"fmt"
	"time"

	"dedupledger/internal/core/review/opencache"
	"dedupledger/internal/core/state"
)

const areaReview = "review"

const openItemsSQL = `
select count(*), coalesce(min(at), now()), (` + state.UnsavedItemsSQL + `)
from (select s.seen_at from dedup_sighting s where s.state = 'open'
      union all
      select (d.doc->>'at')::timestamptz from dedup_decision d where d.item_state = 'open') i (at)`

func (p *checker) checkReview(ctx context.Context) {
	p.add(OpenItems(ctx, p.conn, p.router.Items()))
}

// OpenItems reports the review queue unless it is empty. Open items are routine, so it warns only of those
// that are overdue for the items topic.
func OpenItems(ctx context.Context, db opencache.Querier, itemsTopic string) (fs Findings) {
	var open, unsaved int
	var oldest time.Time
	err := db.QueryRow(ctx, openItemsSQL).Scan(&open, &oldest, &unsaved)
	text := fmt.Sprintf("%s, the oldest for %s", counted(open, "open item"), days(max(0, time.Since(oldest))))

	switch {
	case err != nil:
		fs.add(Warn, areaReview, "", "%s", oneLine(err))
	case unsaved > 0:
		fs.add(Warn, areaReview, "dedup topics ensure, then start a filter that may read and write "+itemsTopic+"; its log says what fails",
			"%s; %d not saved yet, so retention can delete the payload", text, unsaved)
	case open > 0:
		fs.add(OK, areaReview, "", "%s", text)
	}
	return fs
}
