package installation

import (
	"slices"

	"github.com/google/uuid"
)

// Signature names the installation that wrote a receipt. Installations may share the
// operator topic.
type Signature struct {
	Ledger uuid.UUID `json:"ledger"`
	Group  string    `json:"group"`
	// Formerly are the group's earlier names. Releases up to 0.3.0 wrote none.
	Formerly []string `json:"formerly,omitempty"`
}

// Signature returns the installation's own, under the configured group.
func (h *Home) Signature(group string) Signature {
	s := Signature{Ledger: h.Ledger, Group: group}
	add := func(name string) {
		if !s.wasNamed(name) {
			s.Formerly = append(s.Formerly, name)
		}
	}
	// A backup from before a rename has only the old name. A copy that has filtered beside
	// its original has both, and the other one is not its own.
	if filtered := h.filtered(); !slices.ContainsFunc(filtered, func(t Topic) bool { return t.Group == group }) {
		for _, t := range filtered {
			add(t.Group)
		}
	}
	for _, r := range h.Renames {
		if s.wasNamed(r.To) {
			add(r.From)
		}
	}
	return s
}

// Owns reports whether a receipt is this installation's: its group wrote it, also with a
// ledger that was lost since, or its ledger did under another name of the group.
//
// The ledger ID alone is not enough, because releases up to 0.3.0 let copies keep it.
func (s Signature) Owns(receipt Signature) bool {
	if receipt.Group == s.Group {
		return true
	}
	return receipt.Ledger == s.Ledger && (s.wasNamed(receipt.Group) || slices.ContainsFunc(receipt.Formerly, s.wasNamed))
}

func (s Signature) wasNamed(group string) bool {
	return group == s.Group || slices.Contains(s.Formerly, group)
}
