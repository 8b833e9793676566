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
	sameRules    relation = iota // they are its own, perhaps under an older key version
	earlierRules                 // an activation has replaced it, so it takes its flows and types from the ledger
	otherRules                   // it cannot run
)

// following is the last active rules under which a process could run. Since is zero until it has read any.
type following struct {
	ledger.Rules
	relation relation
	flows    string    // the digest of their flows and types
	until    time.Time // when the first of its look-ups of older keys ends; zero if it has none
}

// InUse returns the fingerprint of the rules that this process follows.
func (m *KeyRules) InUse() string { return m.followed.Load().Fingerprint }

// flowsInUse returns the digest of the flows and types that this process applies.
func (m *KeyRules) flowsInUse() string {
	if followed := m.followed.Load(); followed.relation == earlierRules {
		return followed.flows
	}
	return m.flows
}

func (m *KeyRules) matches(active *ledger.Rules) bool { return m.relationTo(active) != otherRules }

func (m *KeyRules) relationTo(active *ledger.Rules) relation {
	active = m.unrestored(active)
	was := m.followed.Load()
	if active.Fingerprint == was.Fingerprint && bytes.Equal(active.Text, was.Text) {
		return was.relation
	}

	theirs := readable(active)
	same := active.Fingerprint == m.Fingerprint || m.Outdated(active) || m.sameKeys(theirs)
	replaced := theirs.Replaces(m.flows)

	// A process that has taken the ledger's flows goes on doing so: a later file can have this
	// one's key rules again, with another mode or window.
	switch {
	case same && was.relation == sameRules && !replaced:
		return sameRules
	case m.lostBy(active):
		return otherRules
	case same && replaced, m.mayAdopt(theirs):
		return earlierRules
	case same:
		return sameRules
	}
	return otherRules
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

// mayAdopt reports whether the configuration was active before theirs, and needs no restart for them.
func (m *KeyRules) mayAdopt(theirs rules.KeyRules) bool {
	if !theirs.HasFile() || len(m.startSettings(m.definition, theirs)) > 0 {
		return false
	}
	if running := !m.followed.Load().Since.IsZero(); running {
		return true
	}
	if m.withFormatsOf(theirs).definition.Preset().AllFormats() && !theirs.Preset().AllFormats() {
		return false // formats: all has the fingerprint of auto, but may never have been activated
	}

	known := theirs.Configurations()
	isKnown := func(o KeyRules) bool { return slices.Contains(known, o.Fingerprint) }
	return isKnown(*m) || slices.ContainsFunc(m.older, isKnown)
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
		next.flows, next.until = was.flows, was.until
		m.followed.Store(next)
		return nil
	}

	stored, err := rules.ParseKeyRules(active.Text)
	if err != nil {
		return err
	}
	next.flows = stored.FlowsDigest()
	follow := m.set.Follow
	if next.relation == earlierRules {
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

// LackingRepair is the remedy for what Lacking reports.
const LackingRepair = "use the newest configuration; only to go back to this one, run dedup config activate"

// Lacking describes how the active rules differ from a configuration that they have replaced, or returns "".
func (m *KeyRules) Lacking(active *ledger.Rules) string {
	if m.relationTo(active) != earlierRules {
		return ""
	}
	differ, _ := m.differences(active) // relationTo has read them
	differ = append(differ, m.set.OtherDifferences(readable(active))...)
	if len(differ) == 0 {
		return ""
	}
	return "this configuration is outdated, so the active flows and types apply instead: " + strings.Join(differ, "; ")
}
