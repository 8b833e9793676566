package rules

import (
	"crypto/sha256"
	"fmt"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
)

// HashRules names the settings by which a tenant:flow compares payloads. That is its hash mode as the
// ledger stores it, with a digest of the paths that declared types leave out. It is "" for an unknown flow.
func (s *Set) HashRules(scope string) string {
	f, known := s.Flow(scope)
	if !known {
		return ""
	}

	var ignored [][]string
	for _, t := range f.set.types {
		if len(t.Ignore) > 0 && !t.Builtin && f.types != nil && f.types.Named(t.Name) != nil {
			ignored = append(ignored, append([]string{t.Name}, t.Ignore...))
		}
	}
	if ignored == nil {
		return f.hash.String()
	}

	sum := sha256.Sum256(fmt.Appendf(nil, "%q", ignored))
	return fmt.Sprintf("%s+%x", f.hash, sum[:8])
}

// HashesAs reports whether a comparison under stored, a hash mode or a result of HashRules, still holds
// for a tenant:flow. It is true for an unknown flow, which has no rules to compare by.
func (s *Set) HashesAs(scope, stored string) bool {
	// The preset's modes are forms of body, with the same digest of paths.
	if preset := docalias.PresetHash(stored); preset != "" {
		body, _ := msgkey.NewMode(msgkey.HashBody)
		stored = body.String() + stored[len(preset):]
	}

	today := s.HashRules(scope)
	return today == "" || today == stored
}
