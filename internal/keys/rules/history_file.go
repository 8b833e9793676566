package rules

import (
	"errors"
	"maps"
	"slices"
	"time"

	"dedupledger/topics/msgkey"
)

// File has the flows and types of the activated configuration with all their settings, also those
// that make no key. A process with an earlier configuration takes them from here, so it never
// applies half a rule.
type File struct {
	BuiltinRules bool `json:"builtinRules"`
	Entries      Diff `json:"entries"` // from the key rules, which have most of them
}

// WithFile returns a copy that has the whole rules of s, a set from New. Its fingerprint is the same.
func (m KeyRules) WithFile(s *Set) KeyRules {
	m = slices.Clone(m)
	m[0].File = &File{BuiltinRules: s.builtinRules, Entries: s.wholeRules().entries().diff(m.entries())}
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
			return slices.Contains(keySettings(), name) || name == "mode" && s.preset.Hub && r.Key == ""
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

// maxEarlier bounds Log.Earlier. It is enough for years of daily activations.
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
