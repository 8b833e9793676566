package rules

import (
	"slices"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
)

// The preset keys an unknown file by its contents. A written on_missing_key: invalid makes such a record a
// dead letter instead, unless it has a transport ID. Older releases ignored that value, and an upgrade
// must change no verdict. So it counts only if the stored file says so, as from an activation.

// refuseUnkeyed turns the keys of such a file into a dead letter. A row that the file got earlier still
// counts, or a record that was registered before the activation and redelivered after it would be lost.
func refuseUnkeyed(keyed *ledger.Keyed, code msgkey.Code) {
	asFile := *keyed
	*keyed = ledger.Keyed{
		Code: string(code), HashMode: ledger.HashRaw, Observe: asFile.Observe, Facts: asFile.Facts, KeyGlobs: asFile.KeyGlobs,
	}
	keyed.Previous = &asFile
}

// RefusingUnkeyed returns the rules in use that have a written on_missing_key: invalid, if that
// changes what the preset does.
func (s *Set) RefusingUnkeyed() (refusing []Rule) {
	s = s.inUse()
	if !s.preset.AllFormats() {
		return nil
	}

	for i := range s.rules {
		if r := &s.rules[i]; r.refusesUnkeyed() && !r.Extractors.Set {
			refusing = append(refusing, r.Rule)
		}
	}
	return refusing
}

// IgnoredInvalid returns those of RefusingUnkeyed that count only after an activation.
func (s *Set) IgnoredInvalid() []Rule {
	if !s.inUse().ignoresInvalid {
		return nil
	}
	return s.RefusingUnkeyed()
}

func (r *Rule) refusesUnkeyed() bool {
	return r.OnMissingKey.Value == OnMissingKeyInvalid && r.OnMissingKey.At != builtinPlace()
}

// ObeysInvalid reports whether a written on_missing_key: invalid counts under the preset.
func (m KeyRules) ObeysInvalid() bool { return m.HasFile() && m[0].File.ObeysInvalid }

// ObeyingAs returns a copy that obeys it only if was does. m comes from WithFile.
func (m KeyRules) ObeyingAs(was KeyRules) KeyRules {
	file := *m[0].File
	file.ObeysInvalid = was.ObeysInvalid()

	m = slices.Clone(m)
	m[0].File = &file
	return m
}

// NewlyRefusing returns the globs of RefusingUnkeyed that the active rules do not obey yet.
func (s *Set) NewlyRefusing(active KeyRules) (globs []string) {
	var obeyed KeyRules
	if active.ObeysInvalid() {
		obeyed = active.wholeRules()
	}

	for _, r := range s.RefusingUnkeyed() {
		isObeyed := func(o KeyRule) bool {
			return o.Match == r.Match.Value && slices.Contains(o.Set["on_missing_key"], OnMissingKeyInvalid)
		}
		if !slices.ContainsFunc(obeyed, isObeyed) {
			globs = append(globs, r.Match.Value)
		}
	}
	return globs
}
