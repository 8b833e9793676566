package cold

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"dedupledger/ledger"
)

// withDeadline holds, by the name of a statement, its variant that takes a deadline last.
var withDeadline = map[string]function{
	"dedup_call_plain_1": {
		name: "dedup_call_plain_1_deadline",
		sql: `select dedup_call_plain_1
			from dedup_call_plain_1($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13)
			where dedup_deadline_1($14)`,
	},
	"dedup_call_3": {
		name: "dedup_call_3_deadline",
		sql: `select ` + callAnswer + `
			from dedup_call_3($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)
			where dedup_deadline_1($11)`,
	},
	"dedup_call_3_known": {
		name: "dedup_call_3_known_deadline",
		sql: `select ` + callAnswer + `
			from dedup_call_3(dedup_caller_1($2, $10), $1, $2, $3, $4, $5, $6, $7, $8, $9)
			where dedup_deadline_1($11)`,
	},
	"dedup_call_3_sole": {
		name: "dedup_call_3_sole_deadline",
		sql: `select dedup_reused_1($11, $12), ` + callAnswer + `
			from dedup_call_3($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)
			where dedup_deadline_1($13)`,
	},
	"dedup_call_3_known_sole": {
		name: "dedup_call_3_known_sole_deadline",
		sql: `select dedup_reused_1($11, $12), ` + callAnswer + `
			from dedup_call_3(dedup_caller_1($2, $10), $1, $2, $3, $4, $5, $6, $7, $8, $9)
			where dedup_deadline_1($13)`,
	},
}

// callBeforeDeadline is call for API requests. If one has no attempt ID, PostgreSQL rolls
// back a statement that ends after ctx's deadline: nobody would receive its NEW, and the
// retry would get SEEN. This needs an earlier call of Clock.
func (l *Ledger) callBeforeDeadline(ctx context.Context, requests []ledger.Request, f function, p *params, read func(*row)) error {
	deadline, limited := ctx.Deadline()
	clock := l.lastClock.Load()
	if limited && clock != nil && slices.ContainsFunc(requests, func(r ledger.Request) bool { return !r.Named }) {
		p.int8(clock.Postgres.Add(deadline.Sub(clock.Local)).UnixMicro())
		f = withDeadline[f.name]
	}
	err := l.call(ctx, f, p, read)
	if err == nil {
		return nil
	}
	late := sqlstate(err) == codeCanceled
	if late && time.Now().Before(deadline) { // PostgreSQL's clock jumped ahead
		l.lastClock.CompareAndSwap(clock, nil)
	}
	if _, unsent := errors.AsType[*pgconn.ConnectError](err); unsent || late || wroteNothing(err) {
		return fmt.Errorf("%w: %w", ledger.ErrNotWritten, err)
	}
	return err
}
