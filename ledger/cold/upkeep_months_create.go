package cold

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/base/wait"
	"dedupledger/ledger"
)

// Upkeep configures Ensure.
type Upkeep struct {
	Ahead    int  // months after the current one, at most 24
	IndexAll bool // prefix indexes for all months, not only for closed ones
	// PayloadAll gives all months a payload B-tree. Otherwise only closed ones have it.
	PayloadAll bool
	// KeepPayloadTrees leaves an open month the B-tree that an earlier run with PayloadAll built.
	KeepPayloadTrees bool
	Every            time.Duration // between two reports on a build; 0 means 5 s
	// Say receives progress lines, never concurrently. It may be nil.
	Say func(format string, args ...any)
}

// monthMaintainer is one run of Ensure.
type monthMaintainer struct {
	Upkeep
	config Config
	conn   *pgx.Conn
	done   ledger.Ensured
}

// Ensure creates missing months and search indexes and rebuilds interrupted ones. Builds never
// block registration, and only ctx limits them. Concurrent runs take turns. c.URL must not
// be a transaction-mode pooler. A standby or a role other than the schema's owner gives
// ledger.ErrSchema; other errors are as for ListMonths.
func Ensure(ctx context.Context, c Config, u Upkeep) (*ledger.Ensured, error) {
	conn, err := connectChecked(ctx, c)
	if err != nil {
		return nil, err
	}
	defer disconnect(ctx, conn)
	set(&u.Every, 5*time.Second)
	if u.Say == nil {
		u.Say = func(string, ...any) {}
	}
	k := &monthMaintainer{Upkeep: u, config: c, conn: conn, done: ledger.Ensured{Made: []string{}, Dropped: []string{}, Indexed: []string{}}}
	for _, step := range []func(context.Context) error{k.requireOwner, k.awaitTurn, k.makeMonths, k.makeIndexes, k.dropSharedTree} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	return &k.done, nil
}

const ownerSQL = `
select current_user, pg_get_userbyid(relowner), pg_has_role(relowner, 'usage'), pg_is_in_recovery()
from pg_class where oid = 'public.dedup_ledger'::regclass`

// requireOwner runs even with nothing to build, so a misconfigured job fails on its first day.
func (k *monthMaintainer) requireOwner(ctx context.Context) error {
	var role, owner string
	var owns, standby bool
	switch err := k.conn.QueryRow(ctx, ownerSQL).Scan(&role, &owner, &owns, &standby); {
	case err != nil:
		return atStart("reading the schema's owner", err)
	case !owns:
		return fmt.Errorf("%w: postgres.url connects as %s, and only the schema's owner may build indexes: connect as %s, as for `dedup migrate up`", ledger.ErrSchema, role, owner)
	case standby:
		return fmt.Errorf("%w: PostgreSQL is a read-only standby: name the primary in postgres.url", ledger.ErrSchema)
	}
	return nil
}

const turnEvery = 250 * time.Millisecond

// The keepalives free the lock of a client whose machine is gone.
const turnSQL = `
select pg_try_advisory_lock(hashtext('dedup_months_ensure'))
from set_config('tcp_keepalives_idle', '60', false) a, set_config('tcp_keepalives_interval', '10', false) b`

// awaitTurn takes a lock that ends with the connection; without it the index that
// another run is building would look like an interrupted one. It polls, because waiting
// inside a statement is a deadlock:
//
//	A has the lock and builds an index
//	B waits for the lock, and its statement holds a snapshot
//	A's build waits for all older snapshots to end
func (k *monthMaintainer) awaitTurn(ctx context.Context) error {
	for first := true; ; first = false {
		var ours bool
		if err := k.conn.QueryRow(ctx, turnSQL).Scan(&ours); err != nil {
			return classify("taking the lock of `dedup months ensure`", err)
		}
		if ours {
			return nil
		}
		if first {
			k.Say("another `dedup months ensure` is running: waiting for it to end")
		}
		if err := wait.For(ctx, turnEvery); err != nil {
			return fmt.Errorf("waiting for another `dedup months ensure`: %w", err)
		}
	}
}

func (k *monthMaintainer) makeMonths(ctx context.Context) error {
	before, err := listMonths(ctx, k.conn)
	if err != nil {
		return err
	}
	if err := k.conn.QueryRow(ctx, "select dedup_months($1)", k.Ahead).Scan(&k.done.HeadroomDays); err != nil {
		return classify("creating future month partitions", err)
	}
	after, err := listMonths(ctx, k.conn)
	for _, m := range after {
		if !slices.ContainsFunc(before, func(b listed) bool { return b.Name == m.Name }) {
			k.done.Made = append(k.done.Made, m.Name)
		}
	}
	return err
}
