package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/sethvargo/go-retry"

	"dedupledger/internal/base/wait"
)

// $1, $2: the month's start and end. An older row's window can reach the month's
// sightings, and a redelivered record is judged by its own row even after its window.
const inUseSQL = `
select (select max(expires_at) from dedup_ledger where first_seen_at < $2 and expires_at > now()),
       (select count(*) from dedup_sighting where state = 'open' and (seen_at >= $1 and seen_at < $2 or row_first_seen_at >= $1 and row_first_seen_at < $2)),
       (select min(p.topic || '/' || p.partition) from dedup_position p
        join dedup_ledger d on d.origin_topic = p.topic_id and d.origin_partition = p.partition
        where p.retired_at is null and (p.w_epoch, p.w_offset) < (p.d_epoch, p.d_offset) and d.first_seen_at >= $1 and d.first_seen_at < $2
          and (d.origin_epoch, d.origin_offset) >= (p.w_epoch, p.w_offset))`

// checkUnused fails if a verdict or a review may still need the month.
func (a *Archive) checkUnused(ctx context.Context, m Month) error {
	a.step(string(m)+": checking windows and reviews", 0)
	var window *time.Time
	var open int64
	var partition *string
	switch err := a.Conn.QueryRow(ctx, inUseSQL, m.start(), m.end()).Scan(&window, &open, &partition); {
	case err != nil:
		return err
	case window != nil:
		return fmt.Errorf("a window reaches it until %s", window.UTC().Format(time.RFC3339))
	case open > 0:
		return fmt.Errorf("it has open review items (%d): list them with `dedup search --open drift` and `--open invalid`", open)
	case partition != nil:
		return fmt.Errorf("it has records of %s whose outputs are not committed: see `dedup doctor`", *partition)
	}
	return nil
}

const watchSQL = `
create or replace trigger dedup_archive_row after insert or update or delete on %[1]s for each row execute function dedup_archive_changed('%[2]s');
create or replace trigger dedup_archive_truncate after truncate on %[1]s execute function dedup_archive_changed('%[2]s');
alter table %[1]s enable always trigger dedup_archive_row, enable always trigger dedup_archive_truncate;`

// watch makes every later write to the month leave a row in dedup_archive_change. Locking
// the month for the whole export instead would block registrations, whose plans lock all
// partitions.
func (a *Archive) watch(ctx context.Context, m Month) error {
	return a.withLock(ctx, m, m.partitions()+" in share row exclusive mode", func() error {
		for _, table := range m.tables() {
			if err := a.exec(ctx, fmt.Sprintf(watchSQL, table, m)); err != nil {
				return err
			}
		}
		return a.exec(ctx, "delete from dedup_archive_change where month = $1", m)
	})
}

// drop removes the partitions and marks the month as archived in one transaction, so its
// rows are searchable at every moment.
func (a *Archive) drop(ctx context.Context, m *manifest) error {
	if err := a.checkUnused(ctx, m.Month); err != nil { // again, now that changes are recorded
		return err
	}
	a.step(string(m.Month)+": dropping the partitions", 0)
	return a.withLock(ctx, m.Month, "only dedup_ledger, only dedup_sighting, only dedup_pack, "+m.Month.partitions()+" in access exclusive mode", func() error {
		if err := a.checkUnchanged(ctx, m); err != nil {
			return err
		}
		if err := a.exec(ctx, "drop table "+m.Month.partitions()+"; "+markArchivedSQL); err != nil {
			return err
		}
		return a.audit(ctx, "month.archive", string(m.Month), "past months.keep", map[string]any{"manifest": m.Sequence, "rows": m.Rows})
	})
}

const unchangedSQL = `
select not exists (select from dedup_archive_change where month = $1) and count(*) = 2 * cardinality($2::text[])
from pg_trigger where tgrelid = any($2::text[]::regclass[]) and tgfoid = 'dedup_archive_changed'::regproc and tgenabled = 'A'`

func (a *Archive) checkUnchanged(ctx context.Context, m *manifest) error {
	var same bool
	if err := a.Conn.QueryRow(ctx, unchangedSQL, m.Month, m.Month.tables()).Scan(&same); err != nil {
		return err
	}
	for _, kind := range []string{kindLedger, kindSighting} {
		columns, err := a.columnsOf(ctx, m.Month.table(kind))
		if err != nil {
			return err
		}
		same = same && slices.Equal(columns, m.Columns[kind])
	}
	if !same {
		return errors.New("it changed since its export began; the next run exports it again")
	}
	return nil
}

// The first lock blocks no registration, and waiting for it cancels an autovacuum.
// Registrations queue behind the second, so that wait is short: below deadlock_timeout.
const lockSQL = `lock table %s in share update exclusive mode;
set local statement_timeout = '250ms'; lock table %s; set local statement_timeout = 0;
set local idle_in_transaction_session_timeout = '5s'`

const lockPatience = 2 * time.Minute

// withLock runs do in a transaction that holds a table lock.
func (a *Archive) withLock(ctx context.Context, m Month, lock string, do func() error) error {
	return retry.Do(ctx, wait.AtMost(lockPatience, retry.NewConstant(time.Second)), func(ctx context.Context) error {
		err := a.transaction(ctx, func() error {
			if err := a.exec(ctx, fmt.Sprintf(lockSQL, m.partitions(), lock)); err != nil {
				return err
			}
			return do()
		})
		// Statement timeout, lock timeout, deadlock.
		if e, ok := errors.AsType[*pgconn.PgError](err); ok && slices.Contains([]string{"57014", "55P03", "40P01"}, e.Code) {
			a.step(string(m)+": waiting for a table lock", 0)
			return retry.RetryableError(fmt.Errorf("a long transaction, such as a backup, is using the ledger: %w", err))
		}
		return err
	})
}
