package rollout

import (
	"fmt"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// Outdated reports whether the active rules are these under an older key version.
func (m *KeyRules) Outdated(active *ledger.Rules) bool {
	return slices.ContainsFunc(m.older, func(o KeyRules) bool {
		return o.Fingerprint == active.Fingerprint || o.knownFormats != nil && o.knownFormats.Fingerprint == active.Fingerprint
	})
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
