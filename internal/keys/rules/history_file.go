package rules

import (
	"errors"
	"maps"
	"slices"
	"time"

	"dedupledger/internal/core/msgkey"
)

// File has the flows and types of the activated configuration with all their settings, also those
// that make no key. A process with an earlier configuration takes them from here, so it never
// applies half a rule.
type File struct {
	BuiltinRules bool `json:"builtinRules"`
	Entries      Diff `json:"entries"` // from the key rules, which have most of them
	// Replaced has the digests of the flows and types that activations have replaced, newest first.
	Replaced []string `json:"replaced,omitempty"`
	// ObeysInvalid says that on_missing_key: invalid counts under the preset.
	ObeysInvalid bool `json:"obeysInvalid,omitempty"`
}

// WithFile returns a copy that has the whole rules of s, a set from New. Its fingerprint is the same.
func (m KeyRules) WithFile(s *Set) KeyRules {
	m = slices.Clone(m)
	m[0].File = &File{BuiltinRules: s.builtinRules, Entries: s.wholeRules().entries().diff(m.entries()), ObeysInvalid: true}
	return m
}

// wholeRules returns the configured types and flows with all their settings.
func (s *Set) wholeRules() (whole KeyRules) {
	for _, d := range s.preset.Types {
		whole = append(whole, wholeType(d))
	}
	for i := range s.own {
		whole = append(whole, s.own[i].entry(func(Text) bool { return true }))
	}
	return whole
}

// wholeRules returns what WithFile has stored.
func (m KeyRules) wholeRules() KeyRules { return m[0].File.Entries.apply(m.entries()).keyRules() }

// HasFileOf reports whether the stored flows and types are those of s, wherever they are written.
func (m KeyRules) HasFileOf(s *Set) bool {
	return m.HasFile() && m.wholeRules().equal(s.wholeRules())
}

// FlowsDigest identifies the configured flows and types with all their settings. It covers only what
// the file says, so neither a new default nor a new key version changes it.
func (s *Set) FlowsDigest() string { return s.wholeRules().Fingerprint() }

// FlowsDigest is Set.FlowsDigest of the stored flows and types, or "" if there are none.
func (m KeyRules) FlowsDigest() string {
	if !m.HasFile() {
		return ""
	}
	return m.wholeRules().Fingerprint()
}

// ReplacedFlows returns the digests of the flows and types that activations have replaced, newest first.
func (m KeyRules) ReplacedFlows() []string {
	if !m.HasFile() {
		return nil
	}
	return m[0].File.Replaced
}

// Replaces reports whether a digest is among ReplacedFlows.
func (m KeyRules) Replaces(digest string) bool { return slices.Contains(m.ReplacedFlows(), digest) }

// Replacing returns a copy that replaces the flows of was, those that was has replaced, and the
// noted ones, except its own. m comes from WithFile.
func (m KeyRules) Replacing(was KeyRules, noted []string) KeyRules {
	file := *m[0].File
	file.Replaced = nil

	listed := map[string]bool{"": true, m.FlowsDigest(): true}
	for _, digest := range slices.Concat([]string{was.FlowsDigest()}, noted, was.ReplacedFlows()) {
		if !listed[digest] && len(file.Replaced) < maxEarlier {
			file.Replaced = append(file.Replaced, digest)
		}
		listed[digest] = true
	}

	m = slices.Clone(m)
	m[0].File = &file
	return m
}

// OtherDifferences is KeyRules.Differences for the settings that make no key.
func (s *Set) OtherDifferences(active KeyRules) []string {
	if !active.HasFile() {
		return nil
	}
	return s.otherSettings(s.wholeRules()).Differences(s.otherSettings(active.wholeRules()))
}

// otherSettings returns the entries that have settings outside the key rules, with only those.
func (s *Set) otherSettings(whole KeyRules) (others KeyRules) {
	for _, r := range whole {
		makesKeys := func(name string, _ []string) bool {
			if isType(r) {
				return name != typeAccounts
			}
			choosesLedgerScope := name == "mode" && s.preset.Hub && r.Key == "" // observed channels have their own
			return choosesLedgerScope || slices.Contains(keySettings(), name)
		}

		other := r
		other.Set = maps.Clone(r.Set)
		if maps.DeleteFunc(other.Set, makesKeys); len(other.Set) > 0 {
			others = append(others, other)
		}
	}
	return others
}

// HasFile reports whether Set.Adopt can use the rules. Older releases store only the key rules.
func (m KeyRules) HasFile() bool { return m.versioned() && m[0].File != nil }

// Adopt is Follow for a set whose configuration is outdated. It takes the flows, types and
// channels of the activated one in place of its own.
func (s *Set) Adopt(active KeyRules, now time.Time) error {
	file := active[0].File
	whole := active.wholeRules()
	if len(whole) < len(file.Entries) {
		return errors.New("the stored flows are damaged")
	}
	for i := range whole {
		whole[i].At = "the active rules" // its line is in another file
	}

	own, err := whole.read()
	if err != nil {
		return err
	}
	for i := range own {
		if own[i].IsFast() && !s.startedFast(own[i].Match.Value) {
			own[i].Durability.Value = DurabilityStrict
		}
	}

	preset := active.Preset()
	preset.Types = whole.types()
	return s.follow(source{own, file.BuiltinRules, preset}, active, now)
}

// startedFast reports whether the process was started with durability: fast for a glob. Any
// other flow may lack the queue to PostgreSQL, and its keys in Redis.
func (s *Set) startedFast(match string) bool {
	return slices.ContainsFunc(s.own, func(r Rule) bool { return r.IsFast() && r.Match.Value == match })
}

// maxEarlier bounds Log.Earlier and File.Replaced. It is enough for years of daily activations.
const maxEarlier = 2000

// After returns a copy that lists was, and those before it, as earlier configurations.
func (m KeyRules) After(was KeyRules) KeyRules {
	earlier := was.Configurations()
	m = slices.Clone(m)
	m[0].Earlier = earlier[:min(len(earlier), maxEarlier)]
	return m
}

// Configurations returns the fingerprints of the configurations that can run under these rules:
// their own, and then the earlier ones. A configuration's fingerprint has the latest key version,
// and counts formats: auto as all.
func (m KeyRules) Configurations() []string {
	if !m.versioned() {
		return nil
	}

	latest := slices.Clone(m)
	latest[0] = versionRule(msgkey.CurrentVersion())
	own := []string{latest.Fingerprint(), latest.WithFormats(FormatsAll).Fingerprint()}
	return append(slices.Compact(own), m[0].Earlier...)
}

// WithFormats returns a copy with another value of formats, if the rules have the preset.
func (m KeyRules) WithFormats(formats string) KeyRules {
	preset := m.Preset()
	preset.Formats = formats

	m = slices.Clone(m)
	if at := slices.IndexFunc(m, func(r KeyRule) bool { return r.Set[presetSetting] != nil }); at >= 0 {
		m[at] = preset.keyRule()
	}
	return m
}

// FollowsFormats reports whether the configuration leaves formats to the ledger.
func (s *Set) FollowsFormats() bool { return s.preset.AllFormats() && s.preset.Formats != FormatsAll }

// LongestWindow returns the longest window that the stored flows write, or 0.
func (m KeyRules) LongestWindow() (longest time.Duration) {
	if !m.HasFile() {
		return 0
	}

	own, _ := m.wholeRules().read() // unreadable flows name none
	for i := range own {
		longest = max(longest, own[i].Window.Value)
	}
	return longest
}
