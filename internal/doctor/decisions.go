package doctor

import (
	"context"

	"github.com/google/uuid"
)

const unwrittenSQL = `
select count(*), coalesce(string_agg(distinct kind, ', '), '') from dedup_decision where written_to = '' and doc is not null`

// checkDecisions reports activations, reopens and erasures that have no receipt in Kafka.
func (p *checker) checkDecisions(ctx context.Context) {
	if p.ledger == uuid.Nil {
		return
	}
	ctx, cancel := withTimeout(ctx)
	defer cancel()
	var n int
	var kinds string
	if err := p.conn.QueryRow(ctx, unwrittenSQL).Scan(&n, &kinds); err != nil {
		p.failed("receipts", "", err)
	} else if n > 0 {
		p.found.add(Warn, "receipts", "unless this database is a copy: dedup topics ensure, then start a filter that may read and write "+p.router.Operator(),
			"no receipt in Kafka for %s (%s), which a restore of PostgreSQL would undo", counted(n, "decision"), kinds)
	}
}
