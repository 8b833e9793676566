package migrations

import (
	"context"
	"database/sql"
	_ "embed"
	"errors"
	"fmt"
	"strings"
	"time"
)

//go:embed retired.txt
var retiredList string

// installedRetiredSQL returns the installed functions among the entries $1 of retired.txt, as a
// list for DROP FUNCTION. It returns none if a program newer than $2 has installed its functions.
const installedRetiredSQL = `
select coalesce(string_agg(f::regprocedure::text, ', '), '')
from unnest($1::text[]) entry,
     lateral (select case when entry like '%)' then to_regprocedure(entry)::oid else to_regproc(entry)::oid end) x (f)
where (select functions_version from dedup_meta) = $2`

// Every transaction holds a lock on its own virtual ID. Any role may read these columns, and
// autovacuum has no user.
const (
	openTransactionsSQL = `
select coalesce(array_agg(l.virtualxid), '{}')::text
from pg_locks l join pg_stat_activity a using (pid)
where l.locktype = 'virtualxid' and l.granted
  and a.datname = current_database() and a.usesysid is not null and a.pid <> pg_backend_pid()`

	transactionsEndedSQL = `select not exists (select from pg_locks where virtualxid = any($1::text::text[]))`
)

// retiredWaits is how many lock timeouts dropRetired waits for open transactions.
const retiredWaits = 5

var errStillOpen = errors.New("an older transaction is still open")

// dropRetired drops the functions of retired.txt once nothing can call them. Dropping them
// together with the installation would stop filters:
//
//	a registration starts, and waits for a scope lock
//	the new functions are installed, and a step is dropped
//	the registration goes on with its old body, and calls that step
//
// Every release takes a missing function for a broken schema, and exits. So dropRetired first waits
// for the open transactions, unless the ledger is new. If one stays open, such as a backup's, the
// functions stay until the next run. They do no harm.
func dropRetired(ctx context.Context, db *sql.DB, o Options, newLedger bool) error {
	var installed string
	if err := db.QueryRowContext(ctx, installedRetiredSQL, retired(), Version()).Scan(&installed); err != nil {
		return err
	}
	if installed == "" {
		return nil
	}

	if !newLedger {
		err := awaitOpenTransactions(ctx, db, retiredWaits*o.LockTimeout)
		if errors.Is(err, errStillOpen) {
			o.Logger.InfoContext(ctx, "unused functions stay until the next `dedup migrate up`", "reason", err)
			return nil
		}
		if err != nil {
			return err
		}
	}

	// One query string is one transaction, so the lock covers the drop.
	_, err := db.ExecContext(ctx, lockFunctionsSQL+"; drop function if exists "+installed)
	return err
}

// retiredStatement stands for dropRetired in a plan.
func retiredStatement() Statement {
	const when = "-- This runs last, once the transactions that may call these functions have ended.\n"
	return Statement{SQL: when + "drop function if exists\n    " + strings.Join(retired(), ",\n    ") + ";"}
}

// retired returns the entries of retired.txt.
func retired() []string {
	var entries []string
	for line := range strings.Lines(retiredList) {
		if strings.HasPrefix(line, "dedup_") {
			entries = append(entries, strings.TrimSpace(line))
		}
	}
	return entries
}

// awaitOpenTransactions waits for the end of the transactions that are open in this database now.
// After limit it returns errStillOpen.
func awaitOpenTransactions(ctx context.Context, db *sql.DB, limit time.Duration) error {
	var open string
	if err := db.QueryRowContext(ctx, openTransactionsSQL).Scan(&open); err != nil {
		return fmt.Errorf("listing open transactions: %w", err)
	}

	timeout := time.After(limit)
	for {
		var ended bool
		if err := db.QueryRowContext(ctx, transactionsEndedSQL, open).Scan(&ended); err != nil || ended {
			return err
		}

		select {
		case <-timeout:
			return errStillOpen
		case <-time.After(50 * time.Millisecond):
		}
	}
}
