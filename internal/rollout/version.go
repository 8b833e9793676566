package rollout

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/rules"
	"dedupledger/ledger"
	"dedupledger/topics/msgkey"
)

// following is the last active rules that matched a process's own.
type following struct {
	ledger.Rules
	until time.Time // when the first of its look-ups of older keys ends; zero if it has none
}

// InUse returns the fingerprint of the rules that this process follows.
func (m *KeyRules) InUse() string { return m.followed.Load().Fingerprint }

// Outdated reports whether the active rules are these under an older key version.
func (m *KeyRules) Outdated(active *ledger.Rules) bool {
	return slices.ContainsFunc(m.older, func(o KeyRules) bool { return o.Fingerprint == active.Fingerprint })
}

// matches reports whether the active rules are these, perhaps under an older key version or
// with additions.
func (m *KeyRules) matches(active *ledger.Rules) bool {
	if was := m.followed.Load(); active.Fingerprint == m.Fingerprint || m.Outdated(active) ||
		active.Fingerprint == was.Fingerprint && bytes.Equal(active.Text, was.Text) {
		return true
	}
	all, added := m.extended(active)
	return all != nil && added.Empty()
}

// Follow gives the rule set the ledger's key version and replaced rules, if the active
// rules are these.
func (m *KeyRules) Follow(active *ledger.Rules, now time.Time) error {
	if !m.matches(active) {
		return nil
	}
	next := &following{Rules: *active}
	if was := m.followed.Load(); bytes.Equal(was.Text, active.Text) && (was.until.IsZero() || now.Before(was.until)) {
		next.until = was.until
		m.followed.Store(next)
		return nil
	}
	stored, err := rules.ParseKeyRules(active.Text)
	if err != nil {
		return err
	}
	if err := m.set.Follow(stored, now); err != nil {
		return err
	}

	ends := slices.Collect(maps.Values(stored.RecentTypes(now)))
	for _, r := range stored.History(now) {
		ends = append(ends, r.Until)
	}
	if len(ends) > 0 {
		next.until = slices.MinFunc(ends, time.Time.Compare)
	}
	m.followed.Store(next)
	return nil
}

// versionTooOld explains that the configuration cannot work on the ledger's key version,
// or returns "".
func (m *KeyRules) versionTooOld(active *ledger.Rules) string {
	theirs, err := rules.ParseKeyRules(active.Text)
	if err != nil {
		return ""
	}
	version, err := theirs.Version()
	needs := m.set.NeedsVersion3()
	if err != nil || version >= msgkey.Version3 || len(needs) == 0 {
		return ""
	}
	return fmt.Sprintf("the ledger uses key version %d, but %s needs version 3, to which an activation moves it", version, strings.Join(needs, " and "))
}
