package rules

import "time"

// RenumberedSince returns the types that took their number, series or issuer from other fields
// under replaced rules whose keys may be live at now.
func (m KeyRules) RenumberedSince(now time.Time) (names []string) {
	for _, replaced := range m.History(now) {
		names = union(names, m.Renumbered(replaced.resolved().keyRules()))
	}
	return names
}
