package rollout

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// Outdated reports whether the active rules are these under an older key version.
func (m *KeyRules) Outdated(active *ledger.Rules) bool {
	return slices.ContainsFunc(m.older, func(o KeyRules) bool { return o.hasFingerprint(active.Fingerprint) })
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

// replacing returns the rules that an activation of m stores in place of the active ones.
func (m *KeyRules) replacing(active *ledger.Rules, keepsVersion bool) (*KeyRules, error) {
	theirs, _ := rules.ParseKeyRules(active.Text) // newChange reports rules that cannot be read
	switch {
	case active.Empty:
		return m, nil
	case keepsVersion:
		kept, err := m.with(m.under(theirs))
		return &kept, err
	}
	return m.withFormatsOf(theirs), nil
}

// keepEarlyVersion activates nothing. Such a ledger stores no flows, so its processes use their own.
func (m *KeyRules) keepEarlyVersion(active *ledger.Rules) (*Activation, error) {
	if !m.HasKeyRulesOf(active) {
		return nil, errors.New("nothing was activated: the ledger's key version is too old to take other key rules; omit --keep-key-version")
	}
	return &Activation{Fingerprint: active.Fingerprint, Was: active.Fingerprint}, nil
}
