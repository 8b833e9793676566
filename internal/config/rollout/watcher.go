package rollout

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"time"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// Store holds the ledger's active key rules.
type Store interface {
	ActiveRules(ctx context.Context) (ledger.Rules, error)
	RereadRules(ctx context.Context, known ledger.Rules) (ledger.Rules, error)
	FirstRules(ctx context.Context, r ledger.Rules, lost bool) (ledger.Rules, error)
}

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
	was, flowsBefore := w.Rules.followed.Load(), w.Rules.flowsInUse()
	if err := w.Rules.Follow(active, time.Now()); err != nil {
		return "this release cannot use the active rules: " + err.Error()
	}

	is, version := w.Rules.InUse(), int(w.Rules.set.Version())
	lacking := ""
	if starting := was.Since.IsZero(); starting {
		lacking = w.Rules.Lacking(active)
	}
	if lacking != "" {
		w.Log.Warn(lacking, "fix", LackingRepair, "fingerprint", is)
	}

	switch {
	case is == was.Fingerprint && w.Rules.flowsInUse() != flowsBefore:
		w.Log.Info("following the activated flows and types", "fingerprint", is)
	case is == was.Fingerprint:
	case w.Rules.Outdated(active):
		w.Log.Warn("following the ledger's key version, which is not the latest; `dedup doctor` says what it lacks, "+
			"and `dedup config activate` moves it", "key_version", version, "fingerprint", is)
	case lacking == "":
		w.Log.Info("following the ledger's key version and rules", "key_version", version, "fingerprint", is)
	}
	return w.Rules.Mismatch(active)
}

// Await blocks until this process can follow the active rules. It activates its own on an empty ledger,
// or if they alter no key. It passes each change of the mismatch to changed ("" for none),
// and logs it after the words in consequence.
func (w *Watcher) Await(ctx context.Context, consequence string, changed func(mismatch string)) error {
	matches := w.comparer(consequence, changed)
	added := w.adder()
	for {
		var active status
		err := w.Retry(ctx, func(ctx context.Context) (err error) {
			active, err = w.poll(ctx, w.activeOrFirst)
			return err
		})
		if err == nil && added(ctx, &active.Rules) {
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

// activeOrFirst stores this process's rules on an empty ledger. That may be a backup from before the first
// start, so a receipt can replace them at once. The process must not have followed them by then, or it
// would take that for an activation, and go on although its own rules were never active.
func (w *Watcher) activeOrFirst(ctx context.Context) (ledger.Rules, error) {
	active, err := w.Store.ActiveRules(ctx)
	if err != nil || !active.Empty {
		return active, err
	}

	active, err = w.Store.FirstRules(ctx, w.Rules.followed.Load().Rules, false)
	if err == nil && w.Restore != nil && w.Restore(ctx) == nil {
		return w.Store.ActiveRules(ctx)
	}
	return active, err
}

// adder returns a function that adds this process's new topics and rules to the active rules, and reports
// whether those have changed. It logs each cause of failure once.
func (w *Watcher) adder() func(context.Context, *ledger.Rules) bool {
	logged := ""
	return func(ctx context.Context, active *ledger.Rules) bool {
		outdated := w.Rules.replacedBy(active) || w.Rules.followed.Load().relation == earlierRules
		if w.Adder == nil || outdated || !w.Rules.mayAdd(active) {
			return false
		}
		var added rules.Additions
		err := w.Restore(ctx) // otherwise this activation would overrule one that a restore has lost
		if err == nil {
			added, err = add(ctx, w.Adder, w.Rules, active, "dedup run")
		}
		switch {
		case errors.Is(err, ledger.ErrRulesChanged):
			return true
		case err != nil && err.Error() != logged && ctx.Err() == nil:
			logged = err.Error()
			w.Log.Warn("the configured key rules were not activated", "error", err)
		case err == nil:
			w.Log.Info("activated the configured key rules; no existing key changes",
				"topics", append(added.TopicNames(), added.ListedTopics()...), "scopes", added.Patterns())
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
