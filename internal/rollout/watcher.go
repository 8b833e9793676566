package rollout

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"dedupledger/internal/rules"
	"dedupledger/internal/wait"
	"dedupledger/ledger"
)

// Store holds the ledger's active key rules.
type Store interface {
	ActiveRules(ctx context.Context) (ledger.Rules, error)
	FirstRules(ctx context.Context, r ledger.Rules, lost bool) (ledger.Rules, error)
}

// Watcher compares this process's key rules with the active ones.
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
}

// checks counts the calls of Check. Rules that a poll read before the latest call may be
// those of a restored database, which the process must not go back to.
type checks struct {
	sync.Mutex
	n atomic.Int64
}

// Check follows the active rules at once, and fails if they are not this process's.
func (w *Watcher) Check(ctx context.Context) error {
	active, err := w.active(ctx)
	if err != nil {
		return err
	}
	w.Rules.checks.Lock()
	defer w.Rules.checks.Unlock()
	w.Rules.checks.n.Add(1)
	if err := w.follow(&active); err != nil {
		return err
	}
	if mismatch := w.Rules.Mismatch(&active); mismatch != "" {
		return errors.New(mismatch)
	}
	return nil
}

func (w *Watcher) active(ctx context.Context) (ledger.Rules, error) {
	active, err := w.Store.ActiveRules(ctx)
	if err == nil && active.Fingerprint == "" {
		// PostgreSQL was restored to before the first start. The keys that will
		// be recovered from the outputs were made by this process's rules.
		return w.Store.FirstRules(ctx, w.Rules.followed.Load().Rules, true)
	}
	return active, err
}

// poll reads the active rules and follows them. Before it accepts other rules than those
// in use, it makes sure that they are not the result of a restore.
func (w *Watcher) poll(ctx context.Context, read func(context.Context) (ledger.Rules, error)) (ledger.Rules, error) {
	before := w.Rules.checks.n.Load()
	active, err := read(ctx)
	was := w.Rules.followed.Load()
	changed := active.Fingerprint != was.Fingerprint || active.Since.Before(was.Since) // the same rules may have been active before
	if err == nil && changed && w.Restore != nil && w.Restore(ctx) == nil {
		active, err = read(ctx)
	}
	w.Rules.checks.Lock()
	defer w.Rules.checks.Unlock()
	if err == nil && w.Rules.checks.n.Load() == before {
		err = w.follow(&active)
	}
	return active, err
}

func (w *Watcher) follow(active *ledger.Rules) error {
	was := w.Rules.InUse()
	if err := w.Rules.Follow(active, time.Now()); err != nil {
		return err
	}
	is, version := w.Rules.InUse(), int(w.Rules.set.Version())
	switch {
	case is == was:
	case w.Rules.Outdated(active):
		w.Log.Warn("following the ledger's key version, which is not the latest; `dedup doctor` says what it lacks, "+
			"and `dedup config activate` moves it", "key_version", version, "fingerprint", is)
	case w.Rules.Lacking(active) != "":
		w.Log.Warn(w.Rules.Lacking(active), "fix", LackingRepair, "fingerprint", is)
	default:
		w.Log.Info("following the ledger's key version", "key_version", version, "fingerprint", is)
	}
	return nil
}

// Await blocks until this process's rules are active; it activates them on an empty ledger,
// or if they alter no key. It passes each change of the mismatch to changed ("" for none),
// and logs it after the words in consequence.
func (w *Watcher) Await(ctx context.Context, consequence string, changed func(mismatch string)) error {
	matches := w.comparer(consequence, changed)
	added := w.adder()
	for {
		var active ledger.Rules
		err := w.Retry(ctx, func(ctx context.Context) (err error) {
			active, err = w.poll(ctx, func(ctx context.Context) (ledger.Rules, error) {
				return w.Store.FirstRules(ctx, w.Rules.followed.Load().Rules, false)
			})
			return err
		})
		if err == nil && added(ctx, &active) {
			continue
		}
		if err != nil || matches(&active) {
			return err
		}
		if wait.For(ctx, w.Interval) != nil {
			return ctx.Err()
		}
	}
}

// adder returns a function that adds this process's new topics and rules to the active rules, and reports
// whether those have changed. It logs each cause of failure once.
func (w *Watcher) adder() func(context.Context, *ledger.Rules) bool {
	logged := ""
	return func(ctx context.Context, active *ledger.Rules) bool {
		if w.Adder == nil || w.Rules.matches(active) || w.Rules.replacedBy(active) || !w.Rules.mayAdd(active) {
			return false
		}
		var added rules.Additions
		err := w.Restore(ctx) // otherwise this activation would overrule one that a restore has lost
		if err == nil {
			added, err = add(ctx, w.Adder, w.Rules, active)
		}
		switch {
		case errors.Is(err, ledger.ErrRulesChanged):
			return true
		case err != nil && err.Error() != logged && ctx.Err() == nil:
			logged = err.Error()
			w.Log.Warn("the configured key rules were not activated", "error", err)
		case err == nil:
			w.Log.Info("activated the configured key rules; no existing key changes", "topics", added.TopicNames(), "scopes", added.Patterns())
			return true
		}
		return false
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

func (w *Watcher) comparer(consequence string, changed func(string)) func(*ledger.Rules) (match bool) {
	last := ""
	return func(active *ledger.Rules) bool {
		mismatch := w.Rules.Mismatch(active)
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
