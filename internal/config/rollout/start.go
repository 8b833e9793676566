package rollout

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dedupledger/ledger"
)

// recheckInterval is how long a starting process believes a refusal, because the check reads topics.
const recheckInterval = 10 * time.Second

// start offers a starting process's file to the ledger. The process must not follow any rules before
// that has ended, or it could start a topic without the ID that its file gives it.
type start struct {
	*Watcher

	refused status
	until   time.Time
}

// offer returns a mismatch if the process has to wait.
func (s *start) offer(ctx context.Context) (status, error) {
	for {
		active, err := s.Store.ActiveRules(ctx)
		if err != nil {
			return status{}, err
		}
		if time.Now().Before(s.until) && active.Since.Equal(s.refused.Since) {
			return s.refused, nil
		}

		offer := s.offerAdditions
		if active.Empty {
			offer = s.offerFirst
		}
		why, err := offer(ctx, &active)
		if errors.Is(err, ledger.ErrRulesChanged) {
			continue
		}
		if why != "" {
			s.refused = status{active, why}
			s.until = time.Now().Add(recheckInterval)
		}
		return status{active, why}, err
	}
}

// offerFirst stores the file in an empty ledger. That may be a backup from before the first start, so
// the next offer lets a receipt replace it at once.
func (s *start) offerFirst(ctx context.Context, empty *ledger.Rules) (why string, err error) {
	refusal := s.Guard(ctx)
	if refusal == nil {
		stored, err := s.Store.FirstRules(ctx, s.Rules.followed.Load().Rules, false)
		if err != nil {
			return "", err
		}
		_ = s.restore(ctx, &stored) // a filter tries again before it starts a partition
		return "", ledger.ErrRulesChanged
	}

	// An operator may have accepted the entry before the backup was restored.
	if err := s.restore(ctx, empty); errors.Is(err, ledger.ErrRulesChanged) {
		return "", err
	}
	return notActivated(refusal), nil
}

// offerAdditions activates a filter's file if it only adds topics, or rules for scopes without keys.
func (s *start) offerAdditions(ctx context.Context, active *ledger.Rules) (why string, err error) {
	if s.Rules.HasKeyRulesOf(active) {
		return "", nil
	}
	unrestored := s.restore(ctx, active)
	if errors.Is(unrestored, ledger.ErrRulesChanged) {
		return "", unrestored
	}
	usage, err := s.Store.Usage(ctx)
	if err != nil {
		return "", err
	}

	switch {
	case s.Adder == nil || !s.Rules.Adds(active, usage):
		return s.Rules.MismatchAtStart(active, usage), nil
	case unrestored != nil: // this activation could overrule one that a restore has lost
		return notActivated(unrestored), nil
	}
	if refusal := s.Guard(ctx); refusal != nil {
		return notActivated(refusal), nil
	}
	return s.add(ctx, active)
}

func (s *start) add(ctx context.Context, active *ledger.Rules) (why string, err error) {
	added, err := add(ctx, s.Adder, s.Rules, active, "dedup run")
	switch {
	case errors.Is(err, ledger.ErrRulesChanged):
		return "", err
	case err != nil:
		return notActivated(err), nil
	}
	s.Log.Info("activated the configured key rules; no existing key changes",
		"topics", append(added.TopicNames(), added.ListedTopics()...), "scopes", added.Patterns())
	return "", nil
}

// restore repeats lost activations, and returns ledger.ErrRulesChanged if known is no longer active.
func (s *start) restore(ctx context.Context, known *ledger.Rules) error {
	if s.Restore == nil {
		return nil
	}
	if err := s.Restore(ctx); err != nil {
		return err
	}
	active, err := s.Store.ActiveRules(ctx)
	if err == nil && !active.Since.Equal(known.Since) {
		return ledger.ErrRulesChanged
	}
	return err
}

func notActivated(cause error) string {
	return fmt.Sprintf("the configured key rules were not activated: %s", cause)
}
