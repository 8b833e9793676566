package rollout

import (
	"context"
	"fmt"
	"time"

	"dedupledger/internal/rules"
	"dedupledger/ledger"
)

// moveMargin covers clock differences, and keys that processes register before they
// notice an activation.
const moveMargin = time.Hour

// InUse returns the fingerprint of the key version that this process follows.
func (m *KeyRules) InUse() string { return m.followed.Load().Fingerprint }

// Outdated reports whether the active rules are these under the previous key version.
func (m *KeyRules) Outdated(active *ledger.Rules) bool {
	return active.Fingerprint == m.previous.Fingerprint
}

// follow switches the rule set to the ledger's key version, if the rules match.
func (m *KeyRules) follow(active *ledger.Rules, now time.Time) {
	stage := rules.OnPrevious
	switch active.Fingerprint {
	case m.previous.Fingerprint:
	case m.Fingerprint:
		stage = rules.Moving // always safe, but slower
		if stored, err := rules.ParseKeyRules(active.Text); err == nil && now.After(stored.PreviousUntil()) {
			stage = rules.OnLatest
		}
	default:
		return
	}
	m.set.Use(stage)
	m.followed.Store(new(*active))
}

// previousUntil returns how long the filter must look up version 1 keys once the active
// rules are replaced, or zero.
func previousUntil(ctx context.Context, l Activator, active *ledger.Rules) (time.Time, error) {
	if active.Empty {
		return time.Time{}, nil
	}
	if stored, err := rules.ParseKeyRules(active.Text); err == nil && !stored.IsVersion1() {
		return stored.PreviousUntil(), nil
	}
	until, err := l.LatestExpiry(ctx)
	if err != nil {
		return time.Time{}, fmt.Errorf("reading the longest window: %w", err)
	}
	return until.Add(moveMargin).Truncate(time.Second), nil
}
