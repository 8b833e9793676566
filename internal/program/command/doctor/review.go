package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/feature/actions/deadline"
)

const areaReview = "review"

func (p *checker) checkReview(ctx context.Context) {
	p.add(OpenItems(ctx, &deadline.Calculator{
		Config: p.Config, Router: p.router, Kafka: p.adm,
		ReadOnly: func(ctx context.Context, do func(context.Context, pgx.Tx) error) error {
			return pgx.BeginTxFunc(ctx, p.conn, pgx.TxOptions{AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error { return do(ctx, tx) })
		},
	}))
}

// OpenItems reports the review queue unless it is empty. Open items are routine, so it warns only
// of a deadline that is near or has passed.
func OpenItems(ctx context.Context, c *deadline.Calculator) (fs Findings) {
	now := time.Now()
	s, err := c.Summarize(ctx, now)
	switch {
	case err != nil:
		fs.add(Warn, areaReview, "", "%s", oneLine(err))
	case s.Overdue > 0:
		fs.add(Warn, areaReview, "decide them now with dedup review or the console; if a payload is gone, ask the partner to resend it", "%s", describeQueue(s, now))
	case !s.Next.IsZero() && s.Next.Sub(now) < deadline.Soon:
		fs.add(Warn, areaReview, "decide them with dedup review or the console", "%s", describeQueue(s, now))
	case s.Open > 0:
		fs.add(OK, areaReview, "", "%s", describeQueue(s, now))
	}
	return fs
}

func describeQueue(s *deadline.Summary, now time.Time) string {
	text := fmt.Sprintf("%s, the oldest for %s", counted(s.Open, "open item"), days(max(0, now.Sub(s.Oldest))))
	if s.MoreOverdue {
		text += fmt.Sprintf("; at least %d past the deadline, so Kafka may have deleted the payload", s.Overdue)
	} else if s.Overdue > 0 {
		text += fmt.Sprintf("; %d past the deadline, so Kafka may have deleted the payload", s.Overdue)
	}
	if !s.Next.IsZero() {
		text += fmt.Sprintf("; the next deadline is %s, in %s", s.Next.UTC().Format("2006-01-02 15:04 UTC"), days(s.Next.Sub(now)))
	}
	if s.Assumed {
		text += " (assuming the retention of topics.create, because a topic's own cannot be read)"
	}
	return text
}
