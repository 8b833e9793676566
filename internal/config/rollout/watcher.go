package rollout

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"time"

	"dedupledger/internal/base/wait"
	"dedupledger/ledger"
)

// Store holds the ledger's active key rules.
type Store interface {
	ActiveRules(ctx context.Context) (ledger.Rules, error)
	RereadRules(ctx context.Context, known ledger.Rules) (ledger.Rules, error)
	FirstRules(ctx context.Context, r ledger.Rules, lost bool) (ledger.Rules, error)
	Usage(ctx context.Context) (*ledger.Usage, error)
}

// Guard returns why a process must not activate its own entries of topics.ids, or nil.
type Guard func(context.Context) error

// Watcher keeps a process on the active rules, and reports when it cannot follow them.
type Watcher struct {
	Store    Store
	Rules    *KeyRules
	Interval time.Duration
	Log      *slog.Logger
	// Retry repeats a query for Await while PostgreSQL is unavailable.
	Retry func(ctx context.Context, query func(context.Context) error) error
	// Restore, if set, repeats an activation that a restore of PostgreSQL has lost.
	Restore func(ctx context.Context) error
	// Adder, if set, lets Await activate rules that alter no key. It needs Restore.
	Adder Adder
	Guard Guard
	// Positions, if set, lets Await wait while the file would join or part clean topics.
	Positions func(context.Context) ([]ledger.PartitionState, error)
}

// reader reads the active rules.
type reader func(context.Context) (ledger.Rules, error)

// status is the active rules, and why this process cannot follow them, if so.
type status struct {
	ledger.Rules
	mismatch string
}

// Check follows the active rules at once, and fails if it cannot.
func (w *Watcher) Check(ctx context.Context) error {
	now, err := w.follow(ctx, w.active)
	if err == nil && now.mismatch != "" {
		return errors.New(now.mismatch)
	}
	return err
}

// rulesLease is how long CatchUp trusts its last query, so that a request needs none of its own. A running
// process waits as long before it follows an activation, so no old key is made after the first new one.
const rulesLease = 50 * time.Millisecond

// CatchUp is Check if there was a new activation, and otherwise at most one small query. It is for work
// that makes keys without a fencing token.
func (w *Watcher) CatchUp(ctx context.Context) error {
	asked := time.Now()
	if until := w.Rules.leasedUntil.Load(); until != nil && asked.Before(*until) {
		return nil
	}

	known := w.Rules.followed.Load().Rules
	active, err := w.Store.RereadRules(ctx, known)
	if err != nil {
		return err
	}
	if active.Since.After(known.Since) {
		return w.Check(ctx)
	}
	w.Rules.leasedUntil.Store(new(asked.Add(rulesLease)))
	return nil
}

func (w *Watcher) active(ctx context.Context) (ledger.Rules, error) {
	known := w.Rules.followed.Load().Rules
	active, err := w.Store.RereadRules(ctx, known)
	if err == nil && active.Fingerprint == "" {
		// PostgreSQL was restored to before the first start. The keys that will
		// be recovered from the outputs were made by this process's rules.
		return w.Store.FirstRules(ctx, known, true)
	}
	return active, err
}

// poll reads the active rules and follows them. Before it accepts other rules than those
// in use, it makes sure that they are not the result of a restore.
func (w *Watcher) poll(ctx context.Context, read reader) (status, error) {
	return w.follow(ctx, func(ctx context.Context) (ledger.Rules, error) {
		active, err := read(ctx)
		was := w.Rules.followed.Load()
		changed := active.Fingerprint != was.Fingerprint || active.Since.Before(was.Since) // the same rules may have been active before
		if err == nil && changed && w.Restore != nil && w.Restore(ctx) == nil {
			return read(ctx)
		}
		return active, err
	})
}

// follow switches to the rules that read returns. If another goroutine has followed other rules
// meanwhile, either may be the newer ones, so it reads again.
func (w *Watcher) follow(ctx context.Context, read reader) (status, error) {
	for {
		before := w.Rules.followed.Load()
		active, err := read(ctx)
		if err != nil {
			return status{}, err
		}
		activated := !before.Since.IsZero() && active.Since.After(before.Since)
		if activated && wait.For(ctx, rulesLease) != nil {
			return status{}, ctx.Err()
		}

		w.Rules.switching.Lock()
		if now := w.Rules.followed.Load(); now == before || bytes.Equal(now.Text, active.Text) {
			mismatch := w.switchTo(&active)
			w.Rules.switching.Unlock()
			return status{active, mismatch}, nil
		}
		w.Rules.switching.Unlock()
	}
}

func (w *Watcher) switchTo(active *ledger.Rules) (mismatch string) {
	was := w.Rules.followed.Load()
	if err := w.Rules.Follow(active, time.Now()); err != nil {
		return "this release cannot use the active rules: " + err.Error()
	}

	is, version := w.Rules.InUse(), int(w.Rules.set.Version())
	starting := was.Since.IsZero()
	unused := ""
	if starting {
		unused = w.Rules.Unused(active)
	}
	if unused != "" {
		w.Log.Warn(unused, "fix", UnusedRepair, "fingerprint", is)
	}

	switch {
	case is == was.Fingerprint && !starting && w.Rules.followed.Load().Since.After(was.Since):
		w.Log.Info("following the activated flows and types", "fingerprint", is)
	case is == was.Fingerprint:
	case w.Rules.Outdated(active):
		w.Log.Warn("following the ledger's key version, which is not the latest; `dedup doctor` says what it lacks, "+
			"and `dedup config activate` moves it", "key_version", version, "fingerprint", is)
	case unused == "":
		w.Log.Info("following the ledger's key version and rules", "key_version", version, "fingerprint", is)
	}
	return w.Rules.Mismatch(active)
}

// Await blocks until this process can follow the active rules. It activates its own on an empty ledger,
// or if they alter no key. It passes each change of the mismatch to changed ("" for none),
// and logs it after the words in consequence.
func (w *Watcher) Await(ctx context.Context, consequence string, changed func(mismatch string)) error {
	matches := w.comparer(consequence, changed)
	first := start{Watcher: w}
	for {
		var active status
		err := w.Retry(ctx, func(ctx context.Context) (err error) {
			if starting := w.Rules.followed.Load().Since.IsZero(); starting {
				active, err = first.offer(ctx)
				if err != nil || active.mismatch != "" {
					return err
				}
			}
			active, err = w.poll(ctx, w.active)
			if err != nil || active.mismatch != "" {
				return err
			}
			active.mismatch, err = w.unacceptedRegrouping(ctx, &active.Rules)
			return err
		})
		if err != nil || matches(&active) {
			return err
		}
		if wait.For(ctx, w.Interval) != nil {
			return ctx.Err()
		}
	}
}

// Watch reports changes as Await does, until ctx ends. It ignores failed queries:
// while PostgreSQL is down, nobody can activate other rules.
func (w *Watcher) Watch(ctx context.Context, consequence string, changed func(mismatch string)) {
	compare := w.comparer(consequence, changed)
	for wait.For(ctx, w.Interval) == nil {
		if active, err := w.poll(ctx, w.active); err == nil {
			compare(&active)
		}
	}
}

func (w *Watcher) comparer(consequence string, changed func(string)) func(*status) (match bool) {
	last := ""
	return func(active *status) bool {
		mismatch := active.mismatch
		if mismatch == last {
			return mismatch == ""
		}
		last = mismatch
		changed(mismatch)
		if mismatch != "" {
			w.Log.Warn(consequence+": "+mismatch, "fingerprint", w.Rules.Fingerprint, "active", active.Fingerprint)
			return false
		}
		w.Log.Info("the rules of this process are the active ones now", "fingerprint", active.Fingerprint)
		return true
	}
}
