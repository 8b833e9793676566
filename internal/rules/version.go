package rules

import (
	"slices"
	"strconv"
	"time"

	"dedupledger/ledger"
	"dedupledger/topics/msgkey"
)

// Stage says which key version a ledger uses.
type Stage int32

// The stages. A Set starts at OnLatest.
const (
	OnLatest   Stage = iota
	OnPrevious       // the ledger has not been moved to the latest version
	Moving           // it has, and keys of the previous version may still be live
)

// Use switches the set to a ledger's stage.
func (s *Set) Use(stage Stage) { s.stage.Store(int32(stage)) }

// Previous returns the same rules compiled for the previous key version.
func (s *Set) Previous() *Set { return s.previous }

// Version returns the key version in use.
func (s *Set) Version() msgkey.Version { return s.inUse().version }

func (s *Set) inUse() *Set {
	if Stage(s.stage.Load()) == OnPrevious {
		return s.previous
	}
	return s
}

// differs reports whether old has keys and they are not those of current.
func differs(old, current *ledger.Keyed) bool {
	return old.Code == "" && (old.Key != current.Key || !slices.Equal(old.Aliases, current.Aliases))
}

// versionSetting names the first entry of KeyRules. Version 1 has no such entry.
const versionSetting = "key_version"

func versionRule(v msgkey.Version) KeyRule {
	return KeyRule{Path: versionSetting, At: builtinPlace().Name, Set: map[string][]string{versionSetting: {strconv.Itoa(int(v))}}}
}

// IsVersion1 reports whether the rules make keys of version 1.
func (m KeyRules) IsVersion1() bool { return len(m) == 0 || m[0].Path != versionSetting }

// PreviousUntil returns when the last key of the previous version expires, or zero.
func (m KeyRules) PreviousUntil() time.Time {
	if m.IsVersion1() {
		return time.Time{}
	}
	return m[0].PreviousUntil
}

// WithPreviousUntil returns a copy that records that time. Its fingerprint is the same.
func (m KeyRules) WithPreviousUntil(t time.Time) KeyRules {
	m = slices.Clone(m)
	m[0].PreviousUntil = t
	return m
}
