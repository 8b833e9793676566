package cold

import (
	"context"

	"github.com/jackc/pgx/v5"
)

const (
	pagesPerRange = 64 // of the payload bloom index

	// About 400,000 rows, and as many ranges as autovacuum summarizes in a minute.
	pagesPerStep = 256 * pagesPerRange
)

// A vacuum summarizes all pages, so none before relallvisible lacks a summary.
const bloomMonthsSQL = `
select t.oid, x.relfilenode, t.relallvisible, coalesce(pg_relation_size(t.oid), 0) / current_setting('block_size')::bigint
from pg_inherits m join pg_class t on t.oid = m.inhrelid
join pg_index i on i.indrelid = t.oid and i.indisvalid
join pg_class x on x.oid = i.indexrelid and x.relname = t.relname || '_payload_bloom'
where m.inhparent = 'public.dedup_ledger'::regclass`

type bloomMonth struct {
	Table, IndexFile uint32
	Vacuumed, Pages  int64
}

// PayloadSummarizer returns a job that adds new rows to the months' bloom indexes. A search by
// payload hash scans the rows that its index lacks, and in a backlog autovacuum skips most of them.
// Calls of one job must not overlap.
func (l *Ledger) PayloadSummarizer() func(context.Context) error { return l.summarizer(pagesPerStep) }

func (l *Ledger) summarizer(step int64) func(context.Context) error {
	reached := map[uint32]int64{} // by index file, which a rebuild or pg_restore replaces
	return func(ctx context.Context) error {
		months, err := l.bloomMonths(ctx)
		if err != nil {
			return l.failed(ctx, "listing the bloom indexes", err)
		}
		for _, m := range months {
			from := reached[m.IndexFile]
			if from > m.Pages { // an older backup was restored
				from = 0
			}
			if reached[m.IndexFile], err = l.summarize(ctx, m, max(from, m.Vacuumed-m.Vacuumed%pagesPerRange), step); err != nil {
				return l.failed(ctx, "summarizing payload hashes", err)
			}
		}
		return nil
	}
}

func (l *Ledger) bloomMonths(ctx context.Context) ([]bloomMonth, error) {
	ctx, cancel := context.WithTimeout(ctx, l.config.StatementTimeout)
	defer cancel()
	rows, _ := l.pool.Query(ctx, bloomMonthsSQL)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[bloomMonth])
}

// summarize returns the page that it reached. It leaves out the last range, where each insert
// would log the whole summary.
func (l *Ledger) summarize(ctx context.Context, m bloomMonth, from, step int64) (int64, error) {
	for ; from+step+pagesPerRange <= m.Pages; from += step {
		var done bool
		call, cancel := context.WithTimeout(ctx, l.config.StatementTimeout)
		err := l.pool.QueryRow(call, "select dedup_summarize_1($1::oid, $2, $3)", m.Table, from, from+step).Scan(&done)
		cancel()
		if err != nil || !done {
			return from, err
		}
	}
	return from, nil
}
