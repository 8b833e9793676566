package cold

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// A concurrent build waits for all older transactions but blocks no registration, so it
// needs no timeout.
const noTimeoutsSQL = `select set_config('statement_timeout', '0', false), set_config('lock_timeout', '0', false)`

// makeIndexes begins with the newest month, which is searched most.
func (k *monthMaintainer) makeIndexes(ctx context.Context) error {
	months, err := listMonths(ctx, k.conn)
	if err != nil {
		return err
	}
	if _, err := k.conn.Exec(ctx, noTimeoutsSQL); err != nil {
		return classify("disabling timeouts", err)
	}
	for _, m := range slices.Backward(months) {
		if m.State == ledger.MonthDetaching {
			continue
		}
		if err := k.dropUnfinished(ctx, &m); err != nil {
			return err
		}
		if err := k.buildMissing(ctx, &m); err != nil {
			return err
		}
	}
	return nil
}

// dropUnfinished drops an invalid index even if none is wanted, because it can still slow writes.
func (k *monthMaintainer) dropUnfinished(ctx context.Context, m *listed) error {
	if !m.unfinished {
		return nil
	}
	k.Say("%s: dropping the prefix index that an interrupted build left", m.Name)
	if _, err := k.conn.Exec(ctx, "drop index concurrently if exists "+pgx.Identifier{"public", m.table + prefixSuffix}.Sanitize()); err != nil {
		return indexFailed(ctx, "dropping the unfinished prefix index of "+m.Name, err)
	}
	k.done.Dropped = append(k.done.Dropped, m.Name)
	return nil
}

// buildMissing builds concurrently in closed months too: repeats still update them.
func (k *monthMaintainer) buildMissing(ctx context.Context, m *listed) error {
	if m.PrefixIndex == ledger.IndexValid || m.State != ledger.MonthClosed && !k.IndexAll {
		return nil
	}
	k.Say("%s: building the prefix index of about %d rows", m.Name, m.Rows)
	stop := k.watch(ctx, m)
	defer stop()
	sql := fmt.Sprintf("create index concurrently %s on %s (scope, key)", pgx.Identifier{m.table + prefixSuffix}.Sanitize(), pgx.Identifier{"public", m.table}.Sanitize())
	if _, err := k.conn.Exec(ctx, sql); err != nil {
		return indexFailed(ctx, "building the prefix index of "+m.Name, err)
	}
	k.done.Indexed = append(k.done.Indexed, m.Name)
	return nil
}

func indexFailed(ctx context.Context, attempt string, err error) error {
	if ctx.Err() != nil {
		err = fmt.Errorf("%s: %w", attempt, context.Cause(ctx))
	} else {
		err = classify(attempt, err)
	}
	return fmt.Errorf("%w; finished indexes stay, run `dedup months ensure` again for the rest", err)
}

// watch reports on a month's build until it is stopped.
func (k *monthMaintainer) watch(ctx context.Context, m *listed) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(k.Every):
			}
			if phase := k.phase(ctx, m); ctx.Err() == nil {
				k.Say("%s: %s", m.Name, phase)
			}
		}
	})
	return func() { cancel(); running.Wait() }
}

const phaseSQL = `
select phase || case when phase like 'waiting%' then ', held up by the transaction of server process ' || current_locker_pid
                     when tuples_total > 0 then ', ' || 100 * tuples_done / tuples_total || '%'
                     when blocks_total > 0 then ', ' || 100 * blocks_done / blocks_total || '%' else '' end
from pg_stat_progress_create_index where datname = current_database() and relid = to_regclass($1)`

// phase returns PostgreSQL's progress report. A failure here does not stop the build.
func (k *monthMaintainer) phase(ctx context.Context, m *listed) (phase string) {
	conn, err := Connect(ctx, k.config)
	if err == nil {
		defer disconnect(ctx, conn)
		err = conn.QueryRow(ctx, phaseSQL, "public."+m.table).Scan(&phase)
	}
	if err != nil {
		return "not finished yet"
	}
	return phase
}
