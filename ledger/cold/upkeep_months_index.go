package cold

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/sethvargo/go-retry"

	"dedupledger/internal/base/pgtimeout"
	"dedupledger/internal/base/wait"
	"dedupledger/ledger"
)

// A concurrent build waits for all older transactions but blocks no registration, so it
// needs no timeout.
const noTimeoutsSQL = pgtimeout.LiftForSession + `; select set_config('lock_timeout', '0', false)`

// monthIndex is an index that only some months have.
type monthIndex struct{ title, suffix, definition string }

//nolint:gochecknoglobals // constants
var (
	prefixIndex = monthIndex{"prefix index", "_prefix", "(scope, key)"}
	payloadTree = monthIndex{"payload B-tree", "_payload", "(substr(payload_sha256, 1, 7))"}
	// As in dedup_payload_bloom, which gives it to new months.
	payloadBloom = monthIndex{"payload bloom index", "_payload_bloom", "using brin " +
		"(substr(payload_sha256, 1, 7) bytea_bloom_ops (n_distinct_per_range = 2400, false_positive_rate = 0.001603)) " +
		"with (pages_per_range = 64)"}
)

// An upgraded ledger has one payload B-tree over all months. PostgreSQL can drop it only whole.
const (
	sharedTree     = "public.dedup_ledger_payload_head"
	sharedTreePart = "_substr_idx"
)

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
		if err := k.indexMonth(ctx, &m); err != nil {
			return err
		}
	}
	return nil
}

func (k *monthMaintainer) indexMonth(ctx context.Context, m *listed) error {
	// An invalid index is dropped even if none is wanted, because it can still slow writes.
	for _, x := range []monthIndex{prefixIndex, payloadTree, payloadBloom} {
		if m.unfinished(x) {
			if err := k.drop(ctx, m, x, "an interrupted build left it"); err != nil {
				return err
			}
			k.done.Dropped = slices.Compact(append(k.done.Dropped, m.Name))
		}
	}
	closed := m.State == ledger.MonthClosed
	if m.PrefixIndex != ledger.IndexValid && (closed || k.IndexAll) {
		if err := k.build(ctx, m, prefixIndex); err != nil {
			return err
		}
	}
	wanted, other := payloadBloom, payloadTree
	switch {
	case closed || k.PayloadAll:
		wanted, other = other, wanted
	case k.KeepPayloadTrees && m.valid[payloadTree.suffix]:
		k.Say("%s: keeping the payload B-tree; months.payload_index: closed drops it", m.Name)
		wanted, other = other, wanted
	}
	if !m.valid[wanted.suffix] {
		if err := k.build(ctx, m, wanted); err != nil {
			return err
		}
	}
	if m.valid[other.suffix] {
		return k.drop(ctx, m, other, "the "+wanted.title+" replaces it")
	}
	return nil
}

func (k *monthMaintainer) drop(ctx context.Context, m *listed, x monthIndex, why string) error {
	k.Say("%s: dropping the %s: %s", m.Name, x.title, why)
	if _, err := k.conn.Exec(ctx, "drop index concurrently if exists "+pgx.Identifier{"public", m.table + x.suffix}.Sanitize()); err != nil {
		return indexFailed(ctx, "dropping the "+x.title+" of "+m.Name, err)
	}
	return nil
}

// build works concurrently in closed months too: repeats still update them.
func (k *monthMaintainer) build(ctx context.Context, m *listed, x monthIndex) error {
	k.Say("%s: building the %s of about %d rows", m.Name, x.title, m.Rows)
	stop := k.watch(ctx, m)
	defer stop()
	sql := fmt.Sprintf("create index concurrently %s on %s %s", pgx.Identifier{m.table + x.suffix}.Sanitize(), pgx.Identifier{"public", m.table}.Sanitize(), x.definition)
	if _, err := k.conn.Exec(ctx, sql); err != nil {
		return indexFailed(ctx, "building the "+x.title+" of "+m.Name, err)
	}
	k.done.Indexed = slices.Compact(append(k.done.Indexed, m.Name))
	return nil
}

// The shared tree stays until `dedup migrate up` has finished all indexes of the ledger, because
// reopen needs it or the alias index.
const sharedTreeSQL = `
select to_regclass($1) is not null,
       to_regclass('public.dedup_ledger_payload') is null and bool_and(indisvalid) from pg_index where indrelid = 'public.dedup_ledger'::regclass`

// dropSharedTree needs a lock that registrations queue behind, so it waits briefly and tries again.
func (k *monthMaintainer) dropSharedTree(ctx context.Context) error {
	const attempt = "dropping the payload B-tree that all months share"
	var exists, migrated bool
	switch err := k.conn.QueryRow(ctx, sharedTreeSQL, sharedTree).Scan(&exists, &migrated); {
	case err != nil:
		return indexFailed(ctx, attempt, err)
	case !exists:
		return nil
	case !migrated:
		return fmt.Errorf("%w: `dedup migrate up` has not finished its indexes; run it, and then `dedup months ensure` again", ledger.ErrSchema)
	}
	k.Say(attempt)
	err := retry.Do(ctx, retry.WithMaxRetries(30, retry.NewConstant(2*time.Second)), func(ctx context.Context) error {
		_, err := k.conn.Exec(ctx, "set local lock_timeout = '250ms'; drop index "+sharedTree)
		if wroteNothing(err) {
			k.Say("a transaction holds dedup_ledger; trying again")
			return retry.RetryableError(err)
		}
		return err
	})
	if err != nil {
		return indexFailed(ctx, attempt, err)
	}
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
		for wait.For(ctx, k.Every) == nil {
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
