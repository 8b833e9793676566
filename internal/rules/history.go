package rules

import (
	"slices"
	"time"

	"dedupledger/topics/msgkey"
)

// Replaced are key rules that were active before. The ledger stores them inside the active
// rules, so a receipt restores both, and older releases ignore them.
type Replaced struct {
	Rules KeyRules  `json:"rules"`
	At    time.Time `json:"at"`    // when they were replaced; zero if unknown
	Until time.Time `json:"until"` // when the last of their keys has expired
}

// History returns the replaced rules whose keys may be live at now, newest first.
func (m KeyRules) History(now time.Time) []Replaced {
	if !m.versioned() {
		return nil
	}
	all := slices.Clone(m[0].Replaced)
	if until := m[0].PreviousUntil; now.Before(until) {
		all = append(all, Replaced{Rules: m.At(msgkey.Version1), Until: until})
	}
	return slices.DeleteFunc(all, func(r Replaced) bool { return !now.Before(r.Until) })
}

// WithHistory returns a copy that has only this history. Its fingerprint is the same.
func (m KeyRules) WithHistory(history []Replaced) KeyRules {
	if m = slices.Clone(m); m.versioned() {
		m[0].Replaced, m[0].PreviousUntil = history, time.Time{}
	}
	return m
}
