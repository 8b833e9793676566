package rollout

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// relation says how a configuration can run under the active rules.
type relation int

const (
	ownRules    relation = iota // they are its own, perhaps under an older key version
	storedRules                 // they differ, so it takes its flows and types from the ledger
	otherRules                  // it cannot run
)

// following is the last active rules under which a process could run. Since is zero until it has read any.
type following struct {
	ledger.Rules
	relation relation
	until    time.Time // when the first of its look-ups of older keys ends; zero if it has none
}

// InUse returns the fingerprint of the rules that this process follows.
func (m *KeyRules) InUse() string { return m.followed.Load().Fingerprint }

func (m *KeyRules) matches(active *ledger.Rules) bool { return m.relationTo(active) != otherRules }

func (m *KeyRules) relationTo(active *ledger.Rules) relation {
	active = m.unrestored(active)
	was := m.followed.Load()
	if active.Fingerprint == was.Fingerprint && bytes.Equal(active.Text, was.Text) {
		return was.relation
	}

	theirs := readable(active)
	isOwn := m.HasKeyRulesOf(active) && (!theirs.Binds(m.set) || theirs.HasFileOf(m.set))
	switch {
	case isOwn && was.relation == ownRules:
		return ownRules
	case m.lostBy(active):
		return otherRules
	case isOwn:
		return ownRules
	case theirs.HasFile() && len(m.startSettings(m.definition, theirs)) == 0:
		return storedRules
	}
	return otherRules
}

// HasKeyRulesOf reports whether the configured key rules are the active ones, under any key version.
func (m *KeyRules) HasKeyRulesOf(active *ledger.Rules) bool {
	return active.Fingerprint == m.Fingerprint || m.Outdated(active) || m.sameKeys(readable(active))
}

// unrestored returns the followed rules in place of the active ones if a restore has lost an activation
// that changed no key rule. The process can go on with them until a filter repeats that activation.
func (m *KeyRules) unrestored(active *ledger.Rules) *ledger.Rules {
	was := m.followed.Load()
	older := active.Since.Before(was.Since) && !bytes.Equal(active.Text, was.Text)
	if older && active.Fingerprint == was.Fingerprint {
		return &was.Rules
	}
	return active
}

// readable returns the active rules, or nil if this release does not understand them.
func readable(active *ledger.Rules) rules.KeyRules {
	theirs, err := rules.ParseKeyRules(active.Text)
	if err != nil || theirs.Fingerprint() != active.Fingerprint {
		return nil
	}
	if _, err := theirs.Version(); err != nil {
		return nil
	}
	return theirs
}

// sameKeys reports whether theirs differ at most in how they are written.
func (m *KeyRules) sameKeys(theirs rules.KeyRules) bool {
	added, only := m.under(theirs).Beyond(theirs)
	return only && added.Empty()
}

// lostBy reports whether a restore has lost the activation that this process follows. The older
// rules would not find the keys that were made since.
func (m *KeyRules) lostBy(active *ledger.Rules) bool {
	was := m.followed.Load()
	return active.Fingerprint != was.Fingerprint && active.Since.Before(was.Since)
}

// startSettings names the changes from was to is that a running process cannot follow, because
// they decide how it reads its topics.
func (m *KeyRules) startSettings(was, is rules.KeyRules) (names []string) {
	differs := func(name string) bool { return !slices.Equal(was.Outside(name), is.Outside(name)) }

	for name, changed := range map[string]bool{
		"preset":                   was.Preset().Hub != is.Preset().Hub,
		"schema_registry.url":      differs(rules.Avro),
		"topics.header_names":      differs(rules.HeaderNames),
		"topics.intake":            was.Preset().Splits != is.Preset().Splits,
		"topics.scope_from":        differs(rules.ScopeFrom),
		"topics.scopes":            m.movesRecords(was, is),
		"topics.tenant_from_topic": differs(rules.TenantFromTopic),
	} {
		if changed {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Follow switches the rule set to the active rules, if the configuration can run under them.
func (m *KeyRules) Follow(active *ledger.Rules, now time.Time) error {
	active = m.unrestored(active)
	next := &following{Rules: *active, relation: m.relationTo(active)}
	if next.relation == otherRules {
		return nil
	}
	if was := m.followed.Load(); bytes.Equal(was.Text, active.Text) && (was.until.IsZero() || now.Before(was.until)) {
		next.until = was.until
		m.followed.Store(next)
		return nil
	}

	stored, err := rules.ParseKeyRules(active.Text)
	if err != nil {
		return err
	}
	follow := m.set.Follow
	if next.relation == storedRules {
		follow = m.set.Adopt
	}
	if err := follow(stored, now); err != nil {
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

// UnusedRepair is the remedy for what Unused reports.
const UnusedRepair = "if this is your newest configuration, run dedup config activate; otherwise replace it with the activated one"

// Unused describes how the active rules, which apply, differ from the configuration, or returns "".
func (m *KeyRules) Unused(active *ledger.Rules) string {
	if m.relationTo(active) != storedRules {
		return ""
	}
	differ, _ := m.differences(active) // relationTo has read them
	differ = append(differ, m.set.OtherDifferences(readable(active))...)
	if len(differ) == 0 {
		return ""
	}
	return "this configuration is not the activated one, whose flows, types and entries apply instead: " + strings.Join(differ, "; ")
}
